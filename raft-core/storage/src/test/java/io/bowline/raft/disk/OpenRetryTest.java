package io.bowline.raft.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import org.junit.jupiter.api.Test;

class OpenRetryTest {
  private int attempts;

  private String openAfter(int failures, IOException error) throws IOException {
    return OpenRetry.open(() -> {
      if (attempts++ < failures) {
        throw error;
      }
      return "opened";
    });
  }

  @Test
  void retriesAFailedOpenRegardlessOfTheErrorMessage() throws IOException {
    assertThat(openAfter(2, new IOException("unrecognized"))).isEqualTo("opened");
  }

  @Test
  void givesUpAfterTheLastAttempt() {
    assertThatThrownBy(() -> openAfter(100, new IOException("broken"))).hasMessage("broken");
    assertThat(attempts).isEqualTo(OpenRetry.MAX_ATTEMPTS);
  }

  @Test
  void doesNotRetryAMissingFile() {
    assertThatThrownBy(() -> openAfter(1, new NoSuchFileException("gone"))).hasMessage("gone");
  }
}
