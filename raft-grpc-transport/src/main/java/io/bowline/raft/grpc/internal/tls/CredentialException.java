package io.bowline.raft.grpc.internal.tls;

import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.model.Problems;
import java.io.IOException;
import java.security.GeneralSecurityException;
import org.jspecify.annotations.Nullable;

/** Reports an unusable key or certificate. The message is phrased to follow a setting's name. */
final class CredentialException extends GeneralSecurityException {
  private static final long serialVersionUID = 1L;

  @FunctionalInterface
  interface Attempt<T> {
    T run() throws GeneralSecurityException, IOException;
  }

  CredentialException(String message) {
    super(message);
  }

  /**
   * Returns the attempt's result. On failure, records a problem of the setting and returns null.
   */
  static <T> @Nullable T collect(String setting, Problems problems, Attempt<T> attempt) {
    try {
      return attempt.run();
    } catch (CredentialException e) {
      problems.unless(false, "%s %s", setting, e.getMessage());
    } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
      problems.unless(
          false,
          "%s is corrupt or of the wrong type (%s)",
          setting,
          NetworkInputChecks.sanitize(e));
    }
    return null;
  }
}
