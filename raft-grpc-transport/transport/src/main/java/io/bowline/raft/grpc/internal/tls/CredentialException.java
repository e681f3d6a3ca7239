package io.bowline.raft.grpc.internal.tls;

import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.logging.CauseChain;
import io.bowline.raft.model.internal.Problems;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.security.Security;
import org.jspecify.annotations.Nullable;

/// Reports an unusable key or certificate. The message is phrased to follow a setting's name.
final class CredentialException extends GeneralSecurityException {
  private static final long serialVersionUID = 1L;

  @FunctionalInterface
  interface Attempt<T> {
    T run() throws GeneralSecurityException, IOException;
  }

  CredentialException(String message) {
    super(message);
  }

  CredentialException(String message, Throwable cause) {
    super(message, cause);
  }

  /// Returns the attempt's result. On failure, records a problem of the setting and returns null.
  static <T> @Nullable T collect(String setting, Problems problems, Attempt<T> attempt) {
    try {
      return attempt.run();
    } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
      problems.unless(false, "%s %s", setting, describe(e));
    }
    return null;
  }

  private static String describe(Exception failure) {
    if (CauseChain.contains(failure, NoSuchAlgorithmException.class)
        && Security.getProviders("KeyFactory.EC") == null) {
      return "cannot be read, because this JVM has no elliptic curves: with jlink, add the module"
          + " jdk.crypto.ec";
    }
    return failure instanceof CredentialException
        ? String.valueOf(failure.getMessage())
        : "is corrupt or of the wrong type (" + NetworkInputChecks.sanitize(failure) + ")";
  }
}
