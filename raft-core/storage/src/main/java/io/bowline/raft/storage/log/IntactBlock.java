package io.bowline.raft.storage.log;

import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.TermRun;
import java.util.List;

/// The metadata of a log block that passed verification, as needed to rebuild the log's in-memory
/// indexes.
///
/// @param anchors the positions of some entries within a long block, so that a read can start in
///   its middle
/// @param fingerprint the [io.bowline.raft.protocol.Frame#fingerprint] of the block's entries
/// @param headersCrc CRC32C of the segment's block headers, up to and including this one
/// @param blocks the number of blocks in the segment so far
/// @param entries the number of entries in those blocks
record IntactBlock(
    BlockHeader block,
    List<TermRun> runs,
    List<EntryBatch.MembershipAt> memberships,
    long firstTime,
    long lastTime,
    List<Anchor> anchors,
    int fingerprint,
    int headersCrc,
    long blocks,
    long entries) {
  /// The minimum distance in bytes between anchors, the entry positions sampled for
  /// [SparseLogIndex].
  static final int ANCHOR_STEP = SparseLogIndex.ANCHOR_BYTES / 4;

  /// The position of one entry in a log block: its log index, and its byte offset from the end of
  /// the block header.
  record Anchor(long index, int at, int fingerprintBefore) {}

  long number() {
    return block.number();
  }

  void walk(SparseLogIndex.FrameVisitor visitor) {
    for (Anchor anchor : anchors) {
      visitor.frame(anchor.index(), anchor.at(), anchor.fingerprintBefore());
    }
  }
}
