package io.bowline.raft.storage;

import io.bowline.raft.model.GroupId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/// A file of an open storage, which the host's scrubber verifies and repairs. The scrubber makes
/// one call at a time, on a background thread and concurrently with all other use of the storage.
public interface StoredFile {
  /// The approximate number of bytes that one call of [#verify] should read.
  int STEP_BYTES = 1 << 20;

  /// Reads into a smaller buffer may be served by the page cache, which would hide corruption.
  int MIN_READ_BYTES = 64 << 10;

  /// The part of a file that one call has verified.
  ///
  /// @param end the offset after that part
  /// @param isLast whether nothing is left to verify
  record Verified(long end, boolean isLast) {}

  /// Returns the file's path, which identifies it within the host.
  Path path();

  /// Verifies the next part of the file. A file that the storage has discarded has nothing left to
  /// verify, so a repair is complete once the call that failed succeeds.
  ///
  /// @param offset 0, or the end of a part that was not the last
  /// @throws IOException if the part is corrupt, as defined by
  ///   [io.bowline.raft.disk.CorruptFileException#caused], or cannot be read
  Verified verify(long offset) throws IOException;

  /// Takes the next step toward rewriting or discarding this corrupt file. Called repeatedly until
  /// the repair is complete. Each call is followed by [RaftStorage#idle], in which the storage can
  /// do work that must not overlap a log write.
  ///
  /// @return the groups that must take a snapshot before the file can be discarded, each with the
  ///   index up to which it must then compact its log, or 0 if it need not
  /// @throws IOException if the step failed and should be retried
  Map<GroupId, Long> repair() throws IOException;
}
