package io.bowline.raft.storage.shared.format;

import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.EntryBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/// Assembles records into one block of the shared log. Not thread-safe.
public final class BlockBuilder {
  private static final int MAX_REUSED_BUFFER_BYTES = 16 << 20;

  private ByteBuffer reusedBuffer = DiskFile.memory(BlockHeader.PAGE);
  private ByteBuffer bytes = reusedBuffer;
  private long logPosition;

  /// Starts a block for up to `length` bytes of records at the given log position.
  public void begin(int length, long blockPosition) {
    int span = BlockHeader.paddedSize(length);
    if (span > reusedBuffer.capacity() && span <= MAX_REUSED_BUFFER_BYTES) {
      reusedBuffer =
          DiskFile.memory(Math.min(MAX_REUSED_BUFFER_BYTES, Integer.highestOneBit(span) * 2));
    }
    bytes = span <= reusedBuffer.capacity() ? reusedBuffer : FieldCodec.buffer(span);
    bytes.clear().position(BlockHeader.HEADER_BYTES);
    logPosition = blockPosition;
  }

  /// Adds a record and returns the log position of its content.
  public long add(RecordKind kind, Incarnation owner, byte[] content) {
    long at = header(kind, owner, content.length);
    bytes.put(content);
    return at;
  }

  public long add(RecordKind kind, Incarnation owner, EntryBatch entries) {
    long at = header(kind, owner, Math.toIntExact(entries.byteLength()));
    entries.writeTo(bytes::put);
    return at;
  }

  private long header(RecordKind kind, Incarnation owner, int length) {
    bytes.putInt(kind.code()).putInt(length).putLong(owner.high()).putLong(owner.low());
    return logPosition + bytes.position();
  }

  /// Adds the header and padding, and writes the block.
  public BlockHeader writeTo(DiskFile file, long epoch, long number, long durableBlock)
      throws IOException {
    int length = bytes.position() - BlockHeader.HEADER_BYTES;
    int checksum = FieldCodec.checksum(bytes, BlockHeader.HEADER_BYTES, length, new CRC32C());
    BlockHeader block =
        new BlockHeader(SegmentFiles.offset(logPosition), number, durableBlock, length, checksum);
    block.encode(bytes, epoch);
    ByteBuffer padded =
        bytes.put(SegmentFiles.zeros(BlockHeader.paddedSize(length) - bytes.position())).flip();
    bytes = reusedBuffer;
    file.write(padded, block.offset());
    return block;
  }
}
