package io.bowline.raft.runtime;

import io.bowline.raft.core.Effect;
import io.bowline.raft.core.Sought;
import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Hears of changes on the raft stage that concern the node's life; called on that stage. */
interface LoopListener {
  void roleChanged(Effect.RoleChanged change);

  void membershipChanged(Effect.MembershipChanged change);

  /** What the core made of an operator's change. */
  void membersAnswered(Effect.MembersAnswered answer);

  void membershipCommitted(Effect.MembershipCommitted committed);

  void catchingUp(Effect.CatchingUp news);

  /** A hand-over begins, and why; null if it is over. */
  void handsOver(@Nullable String why);

  void transferred(Effect.Transferred answer);

  /** These are to be dialled beside the members. */
  void lookFor(List<Sought> nodes);

  /** The streams of a directory are to be ended. */
  void reset(Effect.Reset reset);

  /** The group is not healthy here, and why; null if that is over. */
  void unhealthy(@Nullable String reason);

  /** A step, or what it had done, threw: nothing is stepped any more. */
  void crashed(Throwable cause);

  /** A write failed, and the core knows it. */
  void writeFailed(IOException cause);

  void readFailed(long index, StorageException cause);

  /** The last thing of each turn of a node that has not ended. */
  void turned(long nowNanos, long applicable);
}
