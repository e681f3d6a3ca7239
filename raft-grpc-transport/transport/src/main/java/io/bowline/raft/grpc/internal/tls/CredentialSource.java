package io.bowline.raft.grpc.internal.tls;

import io.bowline.raft.model.internal.Problems;
import org.jspecify.annotations.Nullable;

/// Supplies a key or the trusted CAs. [TlsContext] polls each source for changes.
@FunctionalInterface
public interface CredentialSource<T> {
  /// Captures the current content without parsing it. May block.
  Content<T> read();

  /// The result of one read.
  ///
  /// @param version equals the version of the previous read if nothing has changed
  record Content<T>(Object version, Loader<T> loader) {}

  /// Parses the captured content.
  @FunctionalInterface
  interface Loader<T> {
    /// On failure, adds to `problems` and returns null.
    @Nullable T load(Problems problems);
  }
}
