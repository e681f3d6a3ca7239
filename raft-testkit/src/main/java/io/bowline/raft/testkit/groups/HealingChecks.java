package io.bowline.raft.testkit.groups;

import io.bowline.raft.RaftNode;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Message;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks the repairs and rebuilds of one group against the Raft messages that its replicas sent.
 *
 * <ul>
 *   <li>{@code REPAIR_KEEPS_PROMISES}: until it is set aside, a replica keeps its term, its votes
 *       and the entries that it has applied.
 *   <li>{@code REBUILD_HAS_QUORUM}: files are set aside only after a leader has heard from a quorum
 *       of the other hosts.
 *   <li>{@code REBUILD_KEEPS_FILES}: a rebuild does not end before the new replica has entries.
 * </ul>
 */
final class HealingChecks {
  /** A leader's confirmation counts for 10 s on the clock of the host that asked for it. */
  private static final long MAX_CONFIRMATION_AGE_NANOS = 10_100_000_000L;

  /** The facts that one incarnation has told its peers. */
  private static final class Promises {
    final Map<Long, Integer> votes = new TreeMap<>();
    long term;
    long applied;
    boolean hasEntries;
  }

  private final Simulation simulation;
  private final GroupId group;
  private final Promises[] promises;

  /** When a heartbeat was last answered, by leader and then by follower. */
  private final long[][] answeredAt;

  HealingChecks(Simulation simulation, GroupId group, int hosts) {
    this.simulation = simulation;
    this.group = group;
    this.promises = new Promises[hosts];
    this.answeredAt = new long[hosts][hosts];
    Arrays.setAll(promises, slot -> new Promises());
  }

  void onSend(int to, Message message) {
    int from = Names.slot(message.from());
    Promises sender = promises[from];
    if (message instanceof Message.HeartbeatReply reply) {
      answeredAt[to][from] = simulation.now();
      sender.applied = Math.max(sender.applied, reply.applied());
    } else if (message instanceof Message.AppendReply reply
        && reply.matched()
        && reply.matchIndex() > 0) {
      sender.hasEntries = true;
      sender.term = Math.max(sender.term, reply.term());
    } else if (message instanceof Message.VoteReply reply && reply.granted()) {
      sender.term = Math.max(sender.term, reply.term());
      if (sender.votes.computeIfAbsent(reply.term(), term -> to) != to) {
        throw failure("REPAIR_KEEPS_PROMISES", from, "voted twice in term " + reply.term());
      }
    }
  }

  void onReplicaOpened(int slot, RaftNode<?, ?> node) {
    long term = promises[slot].term;
    long applied = promises[slot].applied;
    var unused =
        node.status()
            .thenAccept(
                status -> {
                  if (status.haltedBecause() == null
                      && (status.term() < term || status.lastIndex() < applied)) {
                    throw failure(
                        "REPAIR_KEEPS_PROMISES",
                        slot,
                        String.format(
                            Locale.ROOT,
                            "restarted with term %d and last index %d, but had reached %d and %d",
                            status.term(),
                            status.lastIndex(),
                            term,
                            applied));
                  }
                });
  }

  /** Called when the process that started at the given simulated time decides to rebuild. */
  void onRebuildDecided(int slot, long startedAt) {
    long since = Math.max(startedAt, simulation.now() - MAX_CONFIRMATION_AGE_NANOS);
    for (long[] answers : answeredAt) {
      long followers = Arrays.stream(answers).filter(time -> time > since).count();
      if (followers + 1 > promises.length / 2) {
        return;
      }
    }
    throw failure("REBUILD_HAS_QUORUM", slot, "set its files aside, but no leader had a quorum");
  }

  void onSetAside(int slot) {
    promises[slot] = new Promises();
  }

  void onRebuildFinished(int slot) {
    if (!promises[slot].hasEntries) {
      throw failure("REBUILD_KEEPS_FILES", slot, "gave up its old files before it was replaced");
    }
  }

  private SimulationFailure failure(String check, int slot, String what) {
    return simulation.failure(
        check, "corruption run: " + group + " on " + Names.id(slot) + " " + what);
  }
}
