package io.bowline.raft.testkit.cluster;

import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.date.GroupDate;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.engine.Simulation;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/// Compares the date of each command with the true date (protocol.md rule 46).
///
/// - `DATE_NOT_AHEAD`: it is never ahead, so no timer for an instant fires early.
/// - `DATE_NOT_STALE`: it is no earlier than the election of the command's leader.
/// - `DATE_FIRST`: a command has none only if its leader has waited for one.
/// - `DATE_AGREES`: from ten seconds after the faults, it is known and does not lag.
public final class DateChecks {
  /// How long the date may take to follow the clocks.
  public static final long CONVERGENCE_NANOS = 10_000_000_000L;

  private static final long TOLERANCE_MILLIS = 2_000;
  private static final long MILLION = 1_000_000;

  private final Cluster cluster;
  private final Simulation simulation;
  private final WallClocks clocks;

  /// The first request for a vote in each term, which precedes the election of its leader.
  private final Map<Long, Long> candidacies = new HashMap<>();

  public DateChecks(Cluster cluster, WallClocks clocks) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.clocks = clocks;
    cluster
        .network()
        .observe((_, _, message) -> {
          if (message instanceof Message.RequestVote request) {
            candidacies.putIfAbsent(request.term(), simulation.now());
          }
        });
  }

  /// Checks the last command of the reference log, which the first node has just applied.
  void onFirstApplied(long requestedAt) {
    long index = cluster.referenceLog().lastIndex();
    Long candidacy = candidacies.get(cluster.referenceLog().clock().term());
    boolean isHealed = requestedAt - CONVERGENCE_NANOS >= clocks.healedAt();
    GroupDate date = cluster.referenceLog().clock().date();
    GroupDate suspended = cluster.referenceLog().clock().suspendedDate();
    if (suspended != null && clocks.hadWrongClock() && hadSoleVoter()) {
      clocks.catchUpWith(suspended.millisAt(cluster.referenceLog().lastTime()));
    } else if (date == null) {
      // An older version of the service may use no dates.
      if (cluster.service().upgradeChecks() == null) {
        require(!isHealed, "DATE_AGREES", index, "no date");
        require(
            candidacy == null || hasWaitedSince(candidacy),
            "DATE_FIRST",
            index,
            "no date, although its leader is new");
      }
    } else if (!clocks.hadWrongClock() || !hadSoleVoter()) {
      long millis = date.millisAt(cluster.referenceLog().lastTime());
      String problem = "the date " + Instant.ofEpochMilli(millis);
      long now = simulation.now();
      // A leader that has lost the agreement lets the date run on its own clock.
      long gainedMillis = now / MILLION * highestDrift() / MILLION;
      long latest = clocks.trueMillisAt(now) + gainedMillis + TOLERANCE_MILLIS;
      require(millis <= latest, "DATE_NOT_AHEAD", index, problem);
      require(candidacy == null || isAfter(millis, candidacy), "DATE_NOT_STALE", index, problem);
      require(!isHealed || isAfter(millis, requestedAt), "DATE_AGREES", index, problem);
    }
  }

  private boolean isAfter(long dateMillis, long time) {
    return dateMillis + TOLERANCE_MILLIS >= clocks.trueMillisAt(time);
  }

  private boolean hasWaitedSince(long time) {
    long waited = simulation.now() - time;
    long measured = waited + (waited / MILLION + 1) * highestDrift();
    return cluster.nodes().stream()
        .anyMatch(node -> measured >= node.settings().electionTimeoutNanos());
  }

  private long highestDrift() {
    return cluster.nodes().stream()
        .mapToLong(node -> node.clock().highestDrift())
        .reduce(0, Math::max);
  }

  /// A sole voter follows a wrong clock, unless it is far behind the stored date.
  private boolean hadSoleVoter() {
    return cluster.protocol().members().history().stream()
        .anyMatch(one -> ReferenceQuorum.incoming(one.membership()).size() == 1);
  }

  private void require(boolean condition, String check, long index, String problem) {
    if (!condition) {
      Instant actual = Instant.ofEpochMilli(clocks.trueMillisAt(simulation.now()));
      throw simulation.failure(
          check, "the command at index " + index + " has " + problem + "; it is " + actual);
    }
  }
}
