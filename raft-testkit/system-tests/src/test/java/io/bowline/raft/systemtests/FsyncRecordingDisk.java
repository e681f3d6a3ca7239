package io.bowline.raft.systemtests;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.protocol.Frame;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// A disk that records in a file which log entries each fsync made durable, as a line `nanoTime
/// term:first-last ...`. The line is written after the fsync returns and before the node learns of
/// it. The line itself needs no fsync, because the OS page cache survives when the process is
/// killed.
final class FsyncRecordingDisk extends ForwardingDisk {
  private final FileChannel records;

  FsyncRecordingDisk(Disk disk, Path records) throws IOException {
    super(disk);
    this.records =
        FileChannel.open(
            records,
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE,
            StandardOpenOption.APPEND);
  }

  @Override
  protected DiskFile wrap(DiskFile file) {
    return new RecordedFile(file);
  }

  /// Lists the log entries in the bytes as index ranges of the form `term:first-last`.
  static String entryRanges(byte[] written) {
    StringBuilder entryRanges = new StringBuilder();
    CRC32C crc = new CRC32C();
    long term = 0;
    long first = 0;
    long last = 0;
    int at = 0;
    while (at + Frame.HEADER_BYTES <= written.length) {
      if (!Frame.headerIsValid(written, at, written.length, crc)) {
        at++; // skip block headers and zero padding
        continue;
      }
      long index = Frame.index(written, at);
      if (index != last + 1 || Frame.term(written, at) != term) {
        if (last > 0) {
          entryRanges.append(' ').append(term).append(':').append(first).append('-').append(last);
        }
        term = Frame.term(written, at);
        first = index;
      }
      last = index;
      at += Frame.HEADER_BYTES + Frame.payloadLength(written, at);
    }
    if (last > 0) {
      entryRanges.append(' ').append(term).append(':').append(first).append('-').append(last);
    }
    return entryRanges.toString();
  }

  /// Keeps a copy of the bytes written since the last fsync. Each file has a single writer.
  private final class RecordedFile extends ForwardingDiskFile {
    private final ByteArrayOutputStream unsynced = new ByteArrayOutputStream();

    RecordedFile(DiskFile file) {
      super(file);
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      ByteBuffer copy = source.duplicate();
      byte[] bytes = new byte[copy.remaining()];
      copy.get(bytes);
      super.write(source, position);
      synchronized (unsynced) {
        if (bytes.length > 0 && !isZero(bytes)) { // preallocated zeros contain no entries
          unsynced.write(bytes, 0, bytes.length);
        }
      }
    }

    @Override
    public void force() throws IOException {
      byte[] covered = drainUnsynced();
      super.force();
      record(covered);
    }

    @Override
    public void force(Completion done) {
      byte[] covered = drainUnsynced();
      super.force(failure -> done.completed(failure == null ? tryRecord(covered) : failure));
    }

    private byte[] drainUnsynced() {
      synchronized (unsynced) {
        byte[] bytes = unsynced.toByteArray();
        unsynced.reset();
        return bytes;
      }
    }

    private @Nullable IOException tryRecord(byte[] covered) {
      try {
        record(covered);
        return null;
      } catch (IOException e) {
        return e;
      }
    }

    private void record(byte[] covered) throws IOException {
      String entryRanges = entryRanges(covered);
      if (!entryRanges.isEmpty()) {
        String line = System.nanoTime() + entryRanges + "\n";
        records.write(ByteBuffer.wrap(line.getBytes(StandardCharsets.US_ASCII)));
      }
    }

    private static boolean isZero(byte[] bytes) {
      for (byte b : bytes) {
        if (b != 0) {
          return false;
        }
      }
      return true;
    }
  }
}
