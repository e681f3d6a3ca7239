package io.bowline.raft.storage.log;

import java.nio.file.Path;

/// A log file with a valid header.
final class Segment {
  /// The [io.bowline.raft.protocol.Frame#fingerprint] of all entries before `end`.
  record Contents(long end, int fingerprint) {}

  private final Path path;
  private final SegmentHeader header;
  private long bytes;

  // The scrubber reads the following fields concurrently with the log stage.
  private volatile long durableBytes;
  private volatile long lastIndex = -1;
  private volatile boolean dropped;
  private volatile boolean corrupt;
  private volatile Contents contents = new Contents(0, 0);

  Segment(Path path, SegmentHeader header) {
    this.path = path;
    this.header = header;
  }

  Path path() {
    return path;
  }

  SegmentHeader header() {
    return header;
  }

  /// Returns the file size in bytes. It is known only after the log has finished writing this file.
  long bytes() {
    return bytes;
  }

  void setSealedSize(long fileBytes) {
    bytes = fileBytes;
  }

  /// Rounds an offset up to the next block boundary.
  static long align(long offset, int alignment) {
    return (offset + alignment - 1) & -alignment;
  }

  long align(long offset) {
    return align(offset, header.alignment());
  }

  long firstBlockOffset() {
    return header.alignment();
  }

  String name() {
    return "log/" + path.getFileName();
  }

  /// Returns how many bytes of the active segment have been fsynced.
  long durableBytes() {
    return durableBytes;
  }

  void setDurableBytes(long end) {
    durableBytes = end;
  }

  Contents contents() {
    return contents;
  }

  /// Accounts for the next block, which ends at the aligned offset `end`.
  void addBlock(long end, int fingerprint) {
    Contents before = contents;
    contents = new Contents(end, before.fingerprint() + fingerprint);
  }

  /// Records that the footer is durable, and that `next` continues the log.
  void setSuccessor(SegmentHeader next) {
    lastIndex = next.previous().index();
  }

  boolean hasFooter() {
    return lastIndex >= 0;
  }

  /// Returns the log's last index when this segment was sealed, or -1 if it has no footer.
  long lastIndex() {
    return lastIndex;
  }

  /// Returns whether the segment has left the log, so that its file may be deleted or reused.
  boolean isDropped() {
    return dropped;
  }

  void markDropped() {
    dropped = true;
  }

  boolean isCorrupt() {
    return corrupt;
  }

  void markCorrupt() {
    corrupt = true;
  }
}
