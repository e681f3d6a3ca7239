package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Reach;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.util.Arrays;
import java.util.function.Predicate;

/// Checks that a watch (a call that waits for an index to be applied) succeeds only after the
/// requested voters have applied that index. Tracks the highest index that each node has applied,
/// across restarts.
public final class AppliedIndexTracker implements SimulatedNetwork.Observer {
  private final ProtocolChecks protocol;
  private final long[] highest;
  private final long[] latest;

  AppliedIndexTracker(ProtocolChecks protocol, int nodes) {
    this.protocol = protocol;
    this.highest = new long[nodes];
    this.latest = new long[nodes];
  }

  public void applied(int slot, long index) {
    highest[slot] = Math.max(highest[slot], index);
    latest[slot] = index;
  }

  /// Returns the index that the node applied most recently, which a restart can lower.
  public long latest(int slot) {
    return latest[slot];
  }

  @Override
  public void sent(int from, int to, Message message) {}

  /// Records that an injected fault corrupted a message. That message may overstate the sender's
  /// applied index, so from now on the sender is assumed to have applied any index.
  @Override
  public void altered(int from, int to) {
    highest[from] = Long.MAX_VALUE;
  }

  /// Fails the run unless enough voters have applied the index: a majority or all of them, as
  /// `reach` specifies. The voters may be those of any membership that the node could have used
  /// since the time `askedAt`.
  public void requireApplied(int slot, long index, Reach reach, long askedAt) {
    Predicate<Member> hasApplied = member -> highest[Names.slot(member.id())] >= index;
    boolean reached =
        protocol.holdsForRecentMembership(
            slot,
            askedAt,
            voters ->
                reach == Reach.MAJORITY
                    ? ReferenceQuorum.hasMajority(voters, hasApplied)
                    : voters.stream().allMatch(hasApplied));
    if (!reached) {
      throw protocol.fail(
          "WATCH_IS_TRUE",
          slot,
          "reported index "
              + index
              + " as applied on "
              + reach
              + ", but the applied indexes are "
              + Arrays.toString(highest));
    }
  }
}
