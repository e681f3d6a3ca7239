package io.bowline.raft.grpc.internal.net;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import org.junit.jupiter.api.Test;

class DependencyCheckTest {
  @Test
  void namesTheMissingArtifact() {
    assertThatIllegalStateException()
        .isThrownBy(() -> DependencyCheck.requireShadedNetty(ClassLoader.getPlatformClassLoader()))
        .withMessageContaining("io.grpc:grpc-netty-shaded");
  }
}
