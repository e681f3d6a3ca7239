package io.bowline.raft.model;

import java.io.InputStream;
import java.io.OutputStream;

/// Stores snapshots uncompressed.
final class NoCompression implements SnapshotCompression {
  @Override
  public int code() {
    return 0;
  }

  @Override
  public OutputStream compress(OutputStream out) {
    return out;
  }

  @Override
  public InputStream decompress(InputStream in) {
    return in;
  }

  @Override
  public String toString() {
    return "none";
  }
}
