package io.bowline.raft;

import io.bowline.raft.model.StateRecord;
import java.util.List;

/**
 * A cursor over committed commands on their way to a {@link StateMachine}. What a session has seen
 * before does not occur here again (exactly once). Valid during one {@code apply}, for its thread.
 * An interface, so that a state machine can be tested with a list of commands and without a node.
 *
 * @param <C> a command
 * @param <R> a reply
 */
public interface CommittedBatch<C, R> {
  /**
   * Moves to the next command.
   *
   * @return false after the last one
   * @throws IllegalStateException if the command before got no reply
   */
  boolean next();

  /**
   * Where this command stands in the log.
   *
   * @return its index, from 1, growing
   */
  long index();

  /**
   * The replicated time: the same on every replica, never falling along the log, no wall clock.
   *
   * @return nanoseconds since an arbitrary instant of the group
   */
  long timeNanos();

  /**
   * The group's application level at this command: the same on every replica, never falling along
   * the log. It can rise between two commands of one batch; when {@link #next} has returned false
   * it is the level behind the batch. See docs/guide/state-machine.md.
   *
   * @return from 1, never above {@link GroupBuilder#applicationLevel}; 1 by default, for tests
   *     without a node
   */
  default int applicationLevel() {
    return 1;
  }

  /**
   * This command, decoded now from the bytes that every replica holds.
   *
   * @return the command
   */
  C command();

  /**
   * Replies to this command.
   *
   * @param reply what its proposer is told; not null
   * @throws IllegalStateException if it has a reply already; the node halts
   */
  void reply(R reply);

  /**
   * For a {@link DurableState}, which stores them in the transaction that holds the effects of
   * these commands. Comes when {@link #next} has returned false, also where that was at once.
   *
   * @return records to be put or deleted; none by default, for tests without a node
   * @throws IllegalStateException if commands are left
   */
  default List<StateRecord> records() {
    return List.of();
  }
}
