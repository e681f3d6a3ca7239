package io.bowline.raft.storage;

import io.bowline.raft.model.internal.Problems;

/// Size settings of a segmented log.
///
/// @param segmentBytes the size at which a segment is sealed, 64 KiB to 1 GiB; a single larger
///   group commit produces a larger segment
/// @param blockAlignment the alignment of each group commit, 512 or 4096 bytes. Use 512 only on a
///   disk whose physical sectors have that size, because a power cut can otherwise destroy the
///   acknowledged writes that share a sector with the last one
public record StorageOptions(long segmentBytes, int blockAlignment) {
  private static final long MIN_SEGMENT = 64 << 10;
  private static final long MAX_SEGMENT = 1 << 30;

  /// Validates the options and reports all invalid values in one exception.
  public StorageOptions {
    Problems problems = new Problems("StorageOptions");
    problems.within("segmentBytes", segmentBytes, MIN_SEGMENT, MAX_SEGMENT);
    problems.unless(
        isAlignment(blockAlignment), "blockAlignment=%d is neither 512 nor 4096", blockAlignment);
    problems.throwIfAny();
  }

  public static boolean isAlignment(int bytes) {
    return bytes == 512 || bytes == 4096;
  }

  /// Returns options with 64 MiB segments and 4096-byte alignment.
  public static StorageOptions defaults() {
    return new StorageOptions(64 << 20, 4096);
  }

  /// Returns a copy with the given segment size, 64 KiB to 1 GiB.
  public StorageOptions withSegmentBytes(long bytes) {
    return new StorageOptions(bytes, blockAlignment);
  }

  /// Returns a copy with the given alignment, 512 or 4096 bytes.
  public StorageOptions withBlockAlignment(int bytes) {
    return new StorageOptions(segmentBytes, bytes);
  }
}
