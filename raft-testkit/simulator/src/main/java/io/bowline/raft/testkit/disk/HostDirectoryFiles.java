package io.bowline.raft.testkit.disk;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.directory.HostRenewal;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The files of a host directory, whose groups share one log.
final class HostDirectoryFiles implements DiskLayout {
  // The magic number that starts a log block: ASCII "BHB1", little-endian.
  private static final int MAGIC = 0x31424842;
  private static final int BLOCK_HEADER_BYTES = 48;
  private static final int RECORD_HEADER_BYTES = 24;

  // Byte offsets in a block header.
  private static final int LENGTH = 4;
  private static final int EPOCH = 8;
  private static final int NUMBER = 24;
  private static final int DURABLE_BLOCK = 32;

  // Byte offsets in a segment header.
  private static final int SEGMENT_EPOCH = 24;
  private static final int COPIED_BLOCK = 40;

  // Record kinds.
  private static final int APPEND = 0;
  private static final int BALLOT = 5;

  @Override
  public StorageProvider openOffline(Disk disk, NodeId node, StorageOptions options, Prng random)
      throws StorageException {
    SharedLog.Dependencies inline =
        new SharedLog.Dependencies(disk, Runnable::run, Runnable::run, random);
    return SharedLog.open(Names.DIRECTORY, Names.CLUSTER, node, options, inline)
        .storageProvider(Names.GROUP);
  }

  @Override
  public void renew(Disk disk, Prng random) throws IOException {
    for (HostRenewal.GroupResult result :
        HostRenewal.renew(disk, Names.DIRECTORY, List.of(Names.GROUP), random, _ -> {})) {
      if (result.refusal() != null) {
        throw new IOException(result.text());
      }
    }
  }

  @Override
  public Path snapshotDirectory(Incarnation owner) {
    return Names.DIRECTORY.resolve(SnapshotFiles.DIRECTORY).resolve(owner.toString());
  }

  @Override
  public List<Path> ballotFiles() {
    return List.of();
  }

  @Override
  public boolean alignsBlocksToPages(StorageOptions options) {
    return true;
  }

  @Override
  public boolean sharesLog() {
    return true;
  }

  @Override
  public long endOfOwnWrite(
      SimulatedFile file, long from, long to, Incarnation owner, @Nullable Ballot ballot) {
    ByteBuffer header = file.bytes(from, BLOCK_HEADER_BYTES);
    if (header.limit() < BLOCK_HEADER_BYTES || header.getInt(0) != MAGIC) {
      return from;
    }
    ByteBuffer block = file.bytes(from, BLOCK_HEADER_BYTES + header.getInt(LENGTH));
    return hasRecord(block, 0, owner, ballot) ? from + block.limit() : from;
  }

  @Override
  public @Nullable String checkIdleLog(
      SimulatedDisk disk, Incarnation owner, long last, long commit) {
    ByteBuffer file = disk.newestDurableSegment();
    long proven = file.getLong(COPIED_BLOCK);
    long appended = 0;
    for (int at = SimulatedFile.PAGE; at < file.limit(); at += SimulatedFile.PAGE) {
      if (file.getInt(at) == MAGIC && file.getLong(at + EPOCH) == file.getLong(SEGMENT_EPOCH)) {
        proven = Math.max(proven, file.getLong(at + DURABLE_BLOCK));
        appended =
            hasRecord(file, at, owner, /* ballot= */ null) ? file.getLong(at + NUMBER) : appended;
      }
    }
    return appended <= proven
        ? null
        : "no header records that block " + appended + ", with its last entries, is fsynced";
  }

  /// Returns whether the owner saves this term and vote in a block, or appends entries if null.
  private static boolean hasRecord(
      ByteBuffer bytes, int block, Incarnation owner, @Nullable Ballot ballot) {
    int first = block + BLOCK_HEADER_BYTES;
    int end = Math.min(bytes.limit(), first + bytes.getInt(block + LENGTH));
    for (int at = first; at < end; at += RECORD_HEADER_BYTES + bytes.getInt(at + 4)) {
      if ((ballot == null ? bytes.getInt(at) == APPEND : isRecordOf(ballot, bytes, at))
          && bytes.getLong(at + 8) == owner.high()
          && bytes.getLong(at + 16) == owner.low()) {
        return true;
      }
    }
    return false;
  }

  /// Compares the content too, because the cleaner's copy of the previous term and vote has the
  /// same kind, and can be written while the next one waits. A term has at most one vote.
  private static boolean isRecordOf(Ballot ballot, ByteBuffer bytes, int record) {
    boolean hasVote = bytes.getInt(record + 4) > Long.BYTES;
    return bytes.getInt(record) == BALLOT
        && bytes.getLong(record + RECORD_HEADER_BYTES) == ballot.term()
        && hasVote == (ballot.votedFor() != null);
  }
}
