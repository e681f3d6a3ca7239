package io.bowline.raft.model;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/// Snapshot compression with the JDK's zlib implementation.
record DeflateCompression(int level) implements SnapshotCompression {
  private static final int BUFFER_BYTES = 64 << 10;

  DeflateCompression {
    if (level < Deflater.BEST_SPEED || level > Deflater.BEST_COMPRESSION) {
      throw new IllegalArgumentException("level=" + level + " is not within 1 to 9");
    }
  }

  @Override
  public int code() {
    return 1;
  }

  @Override
  public OutputStream compress(OutputStream out) {
    Deflater deflater = new Deflater(level);
    return new DeflaterOutputStream(out, deflater, BUFFER_BYTES) {
      @Override
      public void close() throws IOException {
        try {
          super.close();
        } finally {
          deflater.end(); // the stream does not free the native memory of a supplied deflater
        }
      }
    };
  }

  @Override
  public InputStream decompress(InputStream in) {
    return new InflaterInputStream(in);
  }

  @Override
  public String toString() {
    return "deflate " + level;
  }
}
