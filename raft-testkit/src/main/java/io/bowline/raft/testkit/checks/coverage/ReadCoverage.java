package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Mark;
import java.util.List;

/** The rare events of reads in their modes, of leases and of watches. */
public enum ReadCoverage implements Mark {
  /** A leader answered a read without a round. */
  READ_BY_LEASE(),
  /** A node that does not lead answered a linearizable read. */
  READ_ON_A_FOLLOWER(),
  /** A learner did. */
  READ_ON_A_LEARNER(FaultArea.OPERATOR),
  /** A read was answered at an index that nobody had been told when it was asked. */
  READ_WAITED_FOR_ITS_INDEX(),
  /** A read's index was not applied at its deadline. */
  READ_NOT_YET(FaultArea.NETWORK, FaultArea.NODE),
  /** A read named an index of another founding. */
  READ_OF_OTHER_FOUNDING(),
  /** A read missed a write that was younger than its age. */
  READ_STALE_WITHIN_ITS_AGE(),
  /** A node got no answer to its question, and said so. */
  READ_UNCONFIRMED(FaultArea.NETWORK, FaultArea.NODE),
  /** The lease mode was asked of a group without leases. */
  LEASE_READ_WITHOUT_LEASES(),
  /** Outside the bound of clocks a lease read was stale. */
  LEASE_READ_STALE_BY_A_STOOD_CLOCK(FaultArea.NODE, FaultArea.CLOCK),
  /** A membership entry was appended while promises ran. */
  LEASE_ENDED_BY_A_MEMBERSHIP(FaultArea.OPERATOR),
  /** A node was asked for its vote inside a promise of an earlier life. */
  PROMISE_OUTLIVED_ITS_PROCESS(FaultArea.NODE),
  /** A node was asked for its vote or pre-vote while its promise ran. */
  ASKED_TO_VOTE_INSIDE_A_PROMISE(FaultArea.NETWORK, FaultArea.NODE),
  /** A watch ended when a majority had applied its index. */
  WATCHED_A_MAJORITY(),
  /** One ended when all voters had. */
  WATCHED_ALL_VOTERS(),
  /** One ended at its deadline. */
  WATCH_NOT_YET(FaultArea.NODE);

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<FaultArea> needs;

  ReadCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
