package io.bowline.raft.grpc.internal.tls;

import static org.assertj.core.api.Assertions.assertThatNoException;

import java.util.concurrent.Callable;
import javax.crypto.Cipher;
import org.junit.jupiter.api.Test;

class CipherWarmupTest {
  /// The background thread only logs a failure, so nothing else would reveal one.
  @Test
  void jdkAcceptsEveryKeyAndNonceAndDecryptsEveryRecord() {
    assertThatNoException()
        .isThrownBy(() -> CipherWarmup.encryptAndDecrypt(CipherWarmup.newCipher(), 1_000));
  }

  /// An application may exit after any uncaught exception.
  @Test
  void errorFromASecurityProviderDoesNotEscape() {
    Callable<Cipher> refusing =
        () -> {
          throw new AssertionError("unapproved operation");
        };

    assertThatNoException().isThrownBy(() -> CipherWarmup.run(refusing));
  }
}
