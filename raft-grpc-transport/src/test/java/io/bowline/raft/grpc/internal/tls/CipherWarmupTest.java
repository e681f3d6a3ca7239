package io.bowline.raft.grpc.internal.tls;

import static org.assertj.core.api.Assertions.assertThatNoException;

import org.junit.jupiter.api.Test;

class CipherWarmupTest {
  /** The background thread only logs a failure, so nothing else would reveal one. */
  @Test
  void jdkAcceptsEveryKeyAndNonceAndDecryptsEveryRecord() {
    assertThatNoException().isThrownBy(() -> CipherWarmup.encryptAndDecrypt(1_000));
  }
}
