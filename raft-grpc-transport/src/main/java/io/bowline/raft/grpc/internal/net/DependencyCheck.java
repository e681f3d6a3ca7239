package io.bowline.raft.grpc.internal.net;

import io.grpc.LoadBalancerRegistry;
import org.jspecify.annotations.Nullable;

/**
 * Rejects a gRPC installation that cannot work. Each of these faults would otherwise appear later,
 * on a gRPC thread, and look like a network that never connects.
 */
public final class DependencyCheck {
  private static final int MIN_GRPC_MINOR_VERSION = 69;

  private DependencyCheck() {}

  /** Throws {@link IllegalStateException} if gRPC is incomplete, too old or badly packaged. */
  public static void requireUsableGrpc(ClassLoader loader) {
    if (!isPresent("io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder", loader)) {
      throw new IllegalStateException(
          "io.grpc:grpc-netty-shaded is missing: add it to the runtime dependencies."
              + " io.grpc:grpc-netty can be used beside it, but cannot replace it");
    }
    String version = coreVersion(loader);
    if (version != null && isTooOld(version)) {
      throw tooOld("grpc-core is version " + version);
    } else if (!isPresent("io.grpc.StatusOr", loader)) {
      throw tooOld("grpc-api is older");
    }
    requireMergedServices(LoadBalancerRegistry.getDefaultRegistry());
  }

  static boolean isTooOld(String version) {
    return version.matches("1\\.\\d{1,4}\\..*")
        && Integer.parseInt(version.substring(2, version.indexOf('.', 2))) < MIN_GRPC_MINOR_VERSION;
  }

  private static IllegalStateException tooOld(String found) {
    return new IllegalStateException(
        "Bowline needs grpc-java 1."
            + MIN_GRPC_MINOR_VERSION
            + " or newer, but "
            + found
            + ": import a newer io.grpc:grpc-bom before any other BOM that manages gRPC");
  }

  static void requireMergedServices(LoadBalancerRegistry policies) {
    if (policies.getProvider("pick_first") == null) {
      throw new IllegalStateException(
          "gRPC cannot find its pick_first policy, because the files in META-INF/services were"
              + " not merged into this jar: use the Maven Shade plugin's"
              + " ServicesResourceTransformer, or mergeServiceFiles() of Gradle's Shadow plugin");
    }
  }

  private static boolean isPresent(String className, ClassLoader loader) {
    try {
      Class.forName(className, false, loader);
      return true;
    } catch (ClassNotFoundException e) {
      return false;
    }
  }

  /** Returns null if the version is unknown, because gRPC states it only in an internal class. */
  static @Nullable String coreVersion(ClassLoader loader) {
    try {
      Object build =
          Class.forName("io.grpc.internal.GrpcUtil", true, loader)
              .getMethod("getGrpcBuildVersion")
              .invoke(null);
      return (String) build.getClass().getMethod("getImplementationVersion").invoke(build);
    } catch (ReflectiveOperationException | LinkageError | RuntimeException e) {
      return null;
    }
  }
}
