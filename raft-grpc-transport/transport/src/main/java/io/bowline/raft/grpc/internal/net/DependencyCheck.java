package io.bowline.raft.grpc.internal.net;

import com.google.common.util.concurrent.SettableFuture;
import io.bowline.raft.grpc.proto.MemberAddresses;
import io.grpc.LoadBalancerRegistry;
import org.jspecify.annotations.Nullable;

/// Rejects a gRPC or protobuf installation that cannot work. Each of these faults would otherwise
/// appear later, on a gRPC thread, and look like a network that never connects.
///
/// The shaded artifact relocates every string that starts with a package of gRPC. A class name must
/// therefore be a whole constant, and a message must start with another word.
public final class DependencyCheck {
  private static final int MIN_GRPC_MINOR_VERSION = 69;

  private DependencyCheck() {}

  /// Throws [IllegalStateException] if a library is incomplete, too old or badly packaged.
  public static void requireUsableGrpc(ClassLoader loader) {
    try {
      requireGrpcModules(loader);
      requireMergedServices(LoadBalancerRegistry.getDefaultRegistry());
      // An older protobuf than the stated minimum may work, so try it instead of its version.
      var _ = MemberAddresses.getDefaultInstance().toByteArray();
      // Guava's futures are in a jar of their own, which gRPC first needs for a connection.
      var _ = SettableFuture.create();
    } catch (LinkageError | UnsupportedOperationException e) {
      throw new IllegalStateException(describeIncompatibility(e), e);
    }
  }

  /// Explains an error that an old version of gRPC or protobuf, or a mix of versions, causes.
  public static String describeIncompatibility(Throwable error) {
    return withRemedy("gRPC or protobuf failed with " + error);
  }

  private static String withRemedy(String problem) {
    return problem
        + ". Bowline needs grpc-java 1."
        + MIN_GRPC_MINOR_VERSION
        + " or newer, with all io.grpc artifacts at one version, and protobuf-java 3.25.5 or newer."
        + " A class path that is made by hand also needs their dependencies."
        + " Set those versions where the build declares them, because a parent POM overrides an"
        + " imported grpc-bom. Or keep them, and replace raft-grpc-transport with"
        + " raft-grpc-transport-shaded; see docs/operations/dependencies.md#the-shaded-transport";
  }

  private static void requireGrpcModules(ClassLoader loader) {
    if (!isPresent("io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder", loader)) {
      throw new IllegalStateException(
          "the artifact io.grpc:grpc-netty-shaded is missing: add it to the runtime dependencies."
              + " io.grpc:grpc-netty can be used beside it, but cannot replace it");
    }
    String version = coreVersion(loader);
    if (version != null && isTooOld(version)) {
      throw new IllegalStateException(withRemedy("grpc-core is version " + version));
    } else if (!isPresent("io.grpc.StatusOr", loader)) {
      throw new IllegalStateException(withRemedy("grpc-api is too old"));
    }
  }

  static boolean isTooOld(String version) {
    return version.matches("1\\.\\d{1,4}\\..*")
        && Integer.parseInt(version.substring(2, version.indexOf('.', 2))) < MIN_GRPC_MINOR_VERSION;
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
    } catch (ClassNotFoundException _) {
      return false;
    }
  }

  /// Returns null if the version is unknown, because gRPC states it only in an internal class.
  static @Nullable String coreVersion(ClassLoader loader) {
    try {
      Object build =
          Class.forName("io.grpc.internal.GrpcUtil", true, loader)
              .getMethod("getGrpcBuildVersion")
              .invoke(null);
      return (String) build.getClass().getMethod("getImplementationVersion").invoke(build);
    } catch (ReflectiveOperationException | LinkageError | RuntimeException _) {
      return null;
    }
  }
}
