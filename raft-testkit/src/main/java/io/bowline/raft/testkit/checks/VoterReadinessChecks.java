package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Unless it is forced, a change of the voters leads to a group that serves (thesis §4.2.1): who is
 * promoted has caught up, and a majority of the new voters has answered lately. When the leader has
 * decided is not seen, only that it was not before it was asked.
 */
final class VoterReadinessChecks {
  /** Late turns, and answers that wait for them. */
  private static final long LATE_NANOS = 300_000_000L;

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final LeaderStepDownChecks contact;
  private final ConfiguredNodeLimits[] settings;

  /** The commit index by time. */
  private final TreeMap<Long, Long> committed = new TreeMap<>();

  VoterReadinessChecks(
      Simulation simulation,
      ProtocolChecks protocol,
      LeaderStepDownChecks contact,
      ConfiguredNodeLimits[] settings) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.contact = contact;
    this.settings = settings;
  }

  void census() {
    committed.put(simulation.now(), protocol.commitIndex());
  }

  /** That leader has appended a joint configuration, for a wish of that time. */
  void require(int leader, long askedAt, MembershipAt entry) {
    long timeout = settings[leader].electionTimeoutNanos();
    long lately = askedAt - timeout - timeout / 10 - LATE_NANOS;
    if (!protocol.promises().ranSince(leader, lately - timeout)) {
      return; // by its clock it may all have been a moment ago
    }
    List<Member> voters = ReferenceQuorum.incoming(entry.membership());
    Predicate<Member> answered =
        member -> {
          int slot = Names.slot(member.id());
          return slot == leader || contact.heard(leader, slot) >= lately;
        };
    if (!ReferenceQuorum.agree(voters, answered)) {
      throw protocol.fail(
          "NEW_QUORUM_LIVES",
          leader,
          "appends " + entry + ", of whose new voters no majority has answered");
    }
    Map.Entry<Long, Long> then = committed.floorEntry(lately - timeout);
    long least = then == null ? 0 : then.getValue();
    for (Member member : voters) {
      if (member.role() == Role.JOINING && !protocol.budget().isLost(member)) {
        LogTermModel held = protocol.node(Names.slot(member.id())).durable().log();
        if (held.last() < least || !answered.test(member)) {
          throw protocol.fail(
              "PROMOTED_CAUGHT_UP",
              leader,
              "promotes "
                  + member.id()
                  + ", which holds "
                  + held
                  + " of "
                  + least
                  + " or has not answered, at "
                  + entry.id());
        }
      }
    }
  }
}
