package io.bowline.raft.storage.log;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/// Helpers that locate and corrupt blocks in a segment.
final class LogBlockCorruptor {
  private LogBlockCorruptor() {}

  /// Returns all intact block headers at multiples of 512 bytes.
  static List<BlockHeader> of(byte[] segment) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(segment).order(ByteOrder.LITTLE_ENDIAN);
    List<BlockHeader> blocks = new ArrayList<>();
    for (int at = 512; at + BlockHeader.HEADER_BYTES <= segment.length; at += 512) {
      BlockHeader block = BlockHeader.decode(in, at, at, new CRC32C());
      if (block != null) {
        blocks.add(block);
      }
    }
    return blocks;
  }

  static List<BlockHeader> of(CrashDisk disk, long segment) throws IOException {
    return of(disk.content(StorageFixture.segment(segment)));
  }

  /// Overwrites a block header, with a valid checksum.
  static void replace(CrashDisk disk, long segment, BlockHeader block) {
    Path path = StorageFixture.segment(segment);
    byte[] bytes = disk.content(path).clone();
    ByteBuffer out = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    block.encode(out.position((int) block.offset()));
    disk.overwrite(path, bytes);
  }

  /// Flips one bit.
  static void flip(CrashDisk disk, Path file, long at) {
    byte[] bytes = disk.content(file).clone();
    bytes[(int) at] ^= 0x10;
    disk.overwrite(file, bytes);
  }

  /// Zeroes a range.
  static void zero(CrashDisk disk, Path file, long from, long to) {
    byte[] bytes = disk.content(file).clone();
    java.util.Arrays.fill(bytes, (int) from, (int) Math.min(to, bytes.length), (byte) 0);
    disk.overwrite(file, bytes);
  }
}
