package io.bowline.raft;

import io.bowline.raft.model.StateRecord;
import java.util.List;

/**
 * Implemented by a {@link StateMachine} that persists its own state, for example in an embedded
 * database. After a restart, the node resumes after the last entry that the state contains and
 * applies no entry twice.
 *
 * <p>To make that possible, the state machine stores a few small records for the library: the
 * applied index, the sessions, and the replies kept for retries. At the end of each {@code apply},
 * write {@link CommittedBatch#records()} in the same transaction as the effects of the commands. A
 * transaction may span several batches and needs no fsync: if a crash loses it, its commands are
 * applied again from the log.
 */
public interface DurableState extends Snapshottable {
  /**
   * Returns all stored library records; a new state has none. This is the first method called when
   * the group is opened, on the opening thread. It is also called before each {@link #restore}.
   *
   * @return the records that were put and not deleted since, in any order
   * @throws Exception if the records cannot be read; the group then fails to open
   */
  List<StateRecord> stored() throws Exception;

  /**
   * Stores records in a separate transaction, which must be durable when this method returns. The
   * library calls it before and after each {@link #restore}, so that the next startup can detect
   * and repeat an interrupted restore. A restore may therefore use any number of transactions.
   *
   * @param changes the records to put or delete atomically
   * @throws Exception if the records cannot be stored; the node then halts
   */
  void store(List<StateRecord> changes) throws Exception;
}
