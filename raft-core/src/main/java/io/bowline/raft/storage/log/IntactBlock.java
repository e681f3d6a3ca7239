package io.bowline.raft.storage.log;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.TermRun;
import java.util.List;

/**
 * The metadata of a verified block, as needed to rebuild the log's indexes.
 *
 * @param anchors positions of sampled frames in a long block
 * @param headersCrc CRC32C of the segment's block headers, up to and including this one
 * @param blocks the number of blocks in the segment so far
 * @param entries the number of entries in those blocks
 */
record IntactBlock(
    BlockHeader block,
    List<TermRun> runs,
    List<EntryBatch.MembershipAt> memberships,
    long firstTime,
    long lastTime,
    List<Anchor> anchors,
    int headersCrc,
    long blocks,
    long entries) {
  /**
   * The minimum distance in bytes between anchors, the entry positions sampled for {@link
   * SparseLogIndex}.
   */
  static final int ANCHOR_STEP = SparseLogIndex.ANCHOR_BYTES / 4;

  /** A frame's entry index and its byte offset from the end of the block header. */
  record Anchor(long index, int at) {}

  long number() {
    return block.number();
  }

  void walk(SparseLogIndex.FrameVisitor visitor) {
    for (Anchor anchor : anchors) {
      visitor.frame(anchor.index(), anchor.at());
    }
  }
}
