package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;

/// Events that simulations must produce for reads, leader leases and waits for an applied index.
/// The simulator counts each one to show that it was tested.
public enum ReadCoverage implements Mark {
  /// A leader served a read from its lease, without a heartbeat round.
  READ_BY_LEASE(),
  /// A follower served a linearizable read.
  READ_ON_A_FOLLOWER(),
  /// A learner served a linearizable read.
  READ_ON_A_LEARNER(FaultArea.OPERATOR),
  /// A read waited for an index that had not been acknowledged when the read started.
  READ_WAITED_FOR_ITS_INDEX(),
  /// A read timed out because the node had not yet applied the index that the read required.
  READ_NOT_YET(FaultArea.NETWORK, FaultArea.NODE),
  /// A read required a minimum log index that belonged to a separately bootstrapped group, and so
  /// to a different log.
  READ_OF_OTHER_FOUNDING(),
  /// A read was stale, but within its maximum age.
  READ_STALE_WITHIN_ITS_AGE(),
  /// A node rejected a read because its ReadIndex request got no reply.
  READ_UNCONFIRMED(FaultArea.NETWORK, FaultArea.NODE),
  /// A lease read was requested while leases were disabled.
  LEASE_READ_WITHOUT_LEASES(),
  /// A read served from a leader lease was stale because a clock had stopped. Leases are safe only
  /// while clock drift is bounded.
  LEASE_READ_STALE_BY_A_STOOD_CLOCK(FaultArea.NODE, FaultArea.CLOCK),
  /// A membership entry was appended while lease grants were active.
  LEASE_ENDED_BY_A_MEMBERSHIP(FaultArea.OPERATOR),
  /// A node received a vote request while a leader lease that it had granted before restarting
  /// still forbade it to vote.
  PROMISE_OUTLIVED_ITS_PROCESS(FaultArea.NODE),
  /// A node received a vote or pre-vote request while a leader lease that it had granted still
  /// forbade it to vote.
  ASKED_TO_VOTE_INSIDE_A_PROMISE(FaultArea.NETWORK, FaultArea.NODE),
  /// A handler read a view after its replica had applied later commands.
  VIEW_READ_BEHIND_WRITES(),
  /// A view was closed without its handler running, because the read was cancelled.
  VIEW_READ_CANCELLED(FaultArea.NETWORK, FaultArea.NODE),
  /// A waiting query was not ready at first, and returned once it was.
  WATCH_WOKEN(),
  /// Such a query returned in a later term than it began in.
  WATCH_ACROSS_LEADERS(FaultArea.NODE),
  /// A wait for a majority to apply an index succeeded.
  WATCHED_A_MAJORITY(),
  /// A wait for all voters to apply an index succeeded.
  WATCHED_ALL_VOTERS(),
  /// A wait for an index to be applied timed out.
  WATCH_NOT_YET(FaultArea.NODE);

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<FaultArea> needs;

  ReadCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
