package io.bowline.raft.grpc.internal.net;

/** Reports a missing dependency before it can cause a {@link NoClassDefFoundError}. */
public final class DependencyCheck {
  private DependencyCheck() {}

  /** Throws {@link IllegalStateException} if the class loader lacks gRPC's shaded Netty. */
  public static void requireShadedNetty(ClassLoader loader) {
    try {
      Class.forName("io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder", false, loader);
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(
          "io.grpc:grpc-netty-shaded is missing: add it to the runtime dependencies."
              + " io.grpc:grpc-netty can be used beside it, but cannot replace it",
          e);
    }
  }
}
