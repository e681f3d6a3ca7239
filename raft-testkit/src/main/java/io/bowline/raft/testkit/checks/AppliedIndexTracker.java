package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.Reach;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Names;
import java.util.Arrays;
import java.util.function.Predicate;

/** The highest index that each machine has applied in any life: what a watch is held against. */
public final class AppliedIndexTracker implements SimulatedNetwork.Observer {
  private final ProtocolChecks protocol;
  private final long[] highest;

  AppliedIndexTracker(ProtocolChecks protocol, int nodes) {
    this.protocol = protocol;
    this.highest = new long[nodes];
  }

  void applied(int slot, long index) {
    highest[slot] = Math.max(highest[slot], index);
  }

  @Override
  public void sent(int from, int to, Message message) {}

  /** It may have said that it has applied more, and nobody can know better. */
  @Override
  public void misheard(int from, int to) {
    highest[from] = Long.MAX_VALUE;
  }

  /** That node says so, of a membership that it may have gone by when it was asked. */
  void require(int slot, long index, Reach reach, long askedAt) {
    Predicate<Member> has = member -> highest[Names.slot(member.id())] >= index;
    boolean isSo =
        protocol.wentBy(
            slot,
            askedAt,
            voters ->
                reach == Reach.MAJORITY
                    ? ReferenceQuorum.agree(voters, has)
                    : voters.stream().allMatch(has));
    if (!isSo) {
      throw protocol.fail(
          "WATCH_IS_TRUE",
          slot,
          "says that "
              + index
              + " is applied on "
              + reach
              + ", they have "
              + Arrays.toString(highest));
    }
  }
}
