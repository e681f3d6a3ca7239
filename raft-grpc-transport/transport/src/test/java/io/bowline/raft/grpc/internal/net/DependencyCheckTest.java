package io.bowline.raft.grpc.internal.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.grpc.LoadBalancerRegistry;
import java.util.List;
import org.junit.jupiter.api.Test;

class DependencyCheckTest {
  @Test
  void namesTheMissingArtifact() {
    assertThatIllegalStateException()
        .isThrownBy(() -> DependencyCheck.requireUsableGrpc(ClassLoader.getPlatformClassLoader()))
        .withMessageContaining("io.grpc:grpc-netty-shaded");
  }

  @Test
  void refusesAnApiThatIsTooOld() {
    ClassLoader old =
        new ClassLoader(getClass().getClassLoader()) {
          @Override
          protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.equals("io.grpc.StatusOr")) {
              throw new ClassNotFoundException(name);
            }
            return super.loadClass(name, resolve);
          }
        };
    assertThatIllegalStateException()
        .isThrownBy(() -> DependencyCheck.requireUsableGrpc(old))
        .withMessageContainingAll("grpc-java 1.69 or newer", "grpc-bom");
  }

  @Test
  void readsAndComparesTheVersionOfTheCore() {
    assertThat(DependencyCheck.coreVersion(getClass().getClassLoader())).startsWith("1.");
    assertThat(List.of("1.9.0", "1.68.3")).allMatch(DependencyCheck::isTooOld);
    assertThat(List.of("1.69.0", "1.100.0-SNAPSHOT", "2.0.0")).noneMatch(DependencyCheck::isTooOld);
  }

  @Test
  void namesTheRemedyForUnmergedServiceFiles() {
    assertThatIllegalStateException()
        .isThrownBy(() -> DependencyCheck.requireMergedServices(new LoadBalancerRegistry()))
        .withMessageContainingAll("META-INF/services", "ServicesResourceTransformer");
  }
}
