package io.bowline.raft.storage.log;

import java.nio.file.Path;

/** A log file with a valid header. */
final class Segment {
  private final Path path;
  private final SegmentHeader header;
  private long bytes;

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

  /**
   * Returns the file size in bytes. It is known only after the log has finished writing this file.
   */
  long bytes() {
    return bytes;
  }

  void setSealedSize(long fileBytes) {
    bytes = fileBytes;
  }

  /** Rounds an offset up to the next block boundary. */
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
}
