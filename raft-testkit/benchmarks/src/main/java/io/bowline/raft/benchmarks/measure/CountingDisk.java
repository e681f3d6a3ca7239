package io.bowline.raft.benchmarks.measure;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.LongAdder;

/// A disk that counts data bytes, preallocated zero bytes and fsyncs.
public final class CountingDisk extends ForwardingDisk {
  private static final ByteBuffer ZEROS = ByteBuffer.allocate(64 << 10).asReadOnlyBuffer();

  private final LongAdder bytes = new LongAdder();
  private final LongAdder zeros = new LongAdder();
  private final LongAdder fsyncs = new LongAdder();

  public CountingDisk(Disk disk) {
    super(disk);
  }

  /// Returns the bytes written, excluding preallocation.
  public long bytesWritten() {
    return bytes.sum();
  }

  public long zerosWritten() {
    return zeros.sum();
  }

  public long fsyncs() {
    return fsyncs.sum();
  }

  @Override
  protected DiskFile wrap(DiskFile file) {
    return new CountingFile(file);
  }

  /// Returns whether a write only preallocates log space. Preallocation writes at most 64 KiB of
  /// zeros at a time, whereas a block of real log data is never all zeros.
  private static boolean isZeros(ByteBuffer source) {
    int length = source.remaining();
    return length <= ZEROS.capacity() && source.mismatch(ZEROS.slice(0, length)) < 0;
  }

  private final class CountingFile extends ForwardingDiskFile {
    CountingFile(DiskFile file) {
      super(file);
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      (isZeros(source) ? zeros : bytes).add(source.remaining());
      super.write(source, position);
    }

    @Override
    public void force() throws IOException {
      fsyncs.increment();
      super.force();
    }

    @Override
    public void force(Completion done) {
      fsyncs.increment();
      super.force(done);
    }
  }
}
