package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.coverage.TimeCoverage;
import io.bowline.raft.testkit.engine.SimulatedClock;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Checks both bounds of replicated time (protocol.md rule 13).
///
/// **It never outruns real time.** A command is stamped after its request and before it is applied.
/// Two timestamps may thus differ by at most the time from the earlier request to the later
/// application, on the fastest clock.
///
/// **A new leader keeps the idle time.** A node has appended an entry before it writes it, and has
/// heard a heartbeat of that term no earlier than its delivery. Its first entry as leader must add
/// at least the time between those two, on its own clock. Coalesced heartbeats are not counted.
public final class ReplicatedTimeChecks {
  private static final long MILLION = 1_000_000;

  /// Allows for the rounding of clock readings.
  private static final long ROUNDING_NANOS = 1_000;

  private static final long IDLE_NANOS = 100_000_000L;

  /// One process's observations, as readings of its clock.
  private static final class Observations {
    /// The last log write, or null if there was none since the start or an installed snapshot.
    @Nullable Write lastWrite;

    /// The latest sign of each term's leader: a heartbeat that this node sent or answered.
    final TreeMap<Long, Long> leaderSeenAt = new TreeMap<>();

    long heartbeatTerm;
    long heartbeatRound;
    long heartbeatDeliveredAt;
  }

  private record Write(long term, long timestamp, long at) {}

  /// An applied command, with the simulated time of its request.
  private record Command(long index, long timestamp, long requestedAt) {}

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final SimulatedClock[] clocks;
  private final Observations[] processes;

  /// The command that limits later timestamps the most.
  private @Nullable Command tightest;

  ReplicatedTimeChecks(Simulation simulation, ProtocolChecks protocol, int nodes) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.clocks = new SimulatedClock[nodes];
    this.processes = new Observations[nodes];
    for (int slot = 0; slot < nodes; slot++) {
      clocks[slot] = new SimulatedClock(0, 0);
      processes[slot] = new Observations();
    }
  }

  /// Sets a machine's clock, before its first process starts.
  public void setClock(int slot, SimulatedClock clock) {
    clocks[slot] = clock;
  }

  /// Checks a command when the first node applies it.
  public void onFirstApplied(long index, long timestamp, long requestedAt) {
    Command earlier = tightest;
    if (earlier != null && timestamp > limit(earlier, simulation.now()) + ROUNDING_NANOS) {
      throw simulation.failure(
          "TIME_NOT_FAST",
          "replicated time advanced by "
              + (timestamp - earlier.timestamp())
              + " ns from index "
              + earlier.index()
              + " to "
              + index
              + ", within "
              + (simulation.now() - earlier.requestedAt())
              + " ns of real time");
    }
    if (earlier == null || timestamp < limit(earlier, requestedAt)) {
      tightest = new Command(index, timestamp, requestedAt);
    }
  }

  /// Returns the highest timestamp that is possible at the given simulated time.
  private long limit(Command earlier, long time) {
    long drift = 0;
    for (SimulatedClock clock : clocks) {
      drift = Math.max(drift, clock.highestDrift());
    }
    long passed = time - earlier.requestedAt();
    return earlier.timestamp() + passed + (passed / MILLION + 1) * drift;
  }

  /// Forgets a node's idle time, because it has restarted or installed a snapshot.
  void reset(int slot) {
    processes[slot] = new Observations();
  }

  void received(int slot, Message message) {
    if (message instanceof Message.Heartbeat beat) {
      Observations node = processes[slot];
      if (beat.term() > node.heartbeatTerm
          || (beat.term() == node.heartbeatTerm && beat.round() > node.heartbeatRound)) {
        node.heartbeatTerm = beat.term();
        node.heartbeatRound = beat.round();
        node.heartbeatDeliveredAt = read(slot);
      }
    }
  }

  void sent(int slot, Message message) {
    Observations node = processes[slot];
    if (message instanceof Message.Heartbeat beat) {
      node.leaderSeenAt.put(beat.term(), read(slot));
    } else if (message instanceof Message.HeartbeatReply reply
        && reply.term() == node.heartbeatTerm
        && reply.round() == node.heartbeatRound) {
      node.leaderSeenAt.put(reply.term(), node.heartbeatDeliveredAt);
    }
  }

  /// Checks a log write if it begins the node's own term.
  void onAppend(int slot, EntryBatch batch) {
    Observations node = processes[slot];
    Write previous = node.lastWrite;
    long term = batch.termAt(batch.firstIndex());
    node.lastWrite = new Write(batch.last().term(), batch.lastTime(), read(slot));
    if (previous == null || previous.term() >= term || !protocol.isLeader(slot, term)) {
      return;
    }
    Long seen = node.leaderSeenAt.get(previous.term());
    long idle = seen == null ? 0 : seen - previous.at();
    long added = batch.timeAt(batch.firstIndex()) - previous.timestamp();
    simulation.marks().hitIf(idle > IDLE_NANOS, TimeCoverage.IDLE_TIME_KEPT);
    if (added < idle) {
      throw protocol.fail(
          "TIME_NOT_LOST",
          slot,
          "began term "
              + term
              + " only "
              + added
              + " ns after its last entry, although it then had a leader for "
              + idle
              + " ns");
    }
  }

  private long read(int slot) {
    return clocks[slot].read(simulation.now());
  }
}
