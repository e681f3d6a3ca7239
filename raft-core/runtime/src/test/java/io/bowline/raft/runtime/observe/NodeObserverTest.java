package io.bowline.raft.runtime.observe;

import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static io.bowline.raft.storage.directory.StorageFixture.INITIAL;
import static io.bowline.raft.storage.directory.StorageFixture.OTHER;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.core.Effect;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.runtime.ManuallySteppedNode;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class NodeObserverTest {
  private final ManualEnvironment environment = new ManualEnvironment();
  private final List<String> events = new ArrayList<>();
  private ManuallySteppedNode node;
  private NodeObserver observer;
  private Map<String, Long> metrics;

  @BeforeEach
  void start() throws StorageException {
    node = ManuallySteppedNode.startLeader(environment);
    observer = node.runtime.observer();
    metrics = node.metrics.values;
    Runnable _ =
        observer.events().subscribe(event -> events.add(event.kind() + " " + event.text()));
  }

  /// Runs the action and returns the warnings and errors that it logs.
  private List<String> warningsOf(Runnable action) {
    List<String> warnings = new ArrayList<>();
    GuardedLogger.Diversion previous =
        GuardedLogger.divert((level, text) -> {
          if (level.equals("WARN") || level.equals("ERROR")) {
            warnings.add(text.get());
          }
        });
    try {
      action.run();
    } finally {
      GuardedLogger.divert(previous);
    }
    environment.run();
    return warnings;
  }

  private void follow(long term, @Nullable NodeId leader) {
    observer.onRoleChanged(new Effect.RoleChanged(NodeRole.FOLLOWER, term, leader), null);
    environment.run();
  }

  @Test
  void startSetsEveryGaugeAndCounterThatAnAlertReads() {
    assertThat(metrics)
        .containsEntry("bowline.term", 1L)
        .containsEntry("bowline.members", 1L)
        .containsEntry("bowline.serving", 1L)
        .containsEntry("bowline.founding.complete", 1L);
    assertThat(
            Stream.of(
                    "snapshot.bytes",
                    "replication.losses.total",
                    "scrub.corrupt.files",
                    "diverged.peers",
                    "failing.work",
                    "scrub.repairs.total",
                    "scrub.read.errors.total",
                    "sessions.verdicts.total")
                .map(name -> metrics.get("bowline." + name)))
        .containsOnly(0L);
  }

  @Test
  void countsOneElectionForEachTermWithALeader() {
    follow(2, null);
    assertThat(metrics)
        .containsEntry("bowline.leader.known", 0L)
        .containsEntry("bowline.elections.total", 1L);
    follow(2, OTHER.id());
    follow(2, null);
    follow(2, OTHER.id());
    follow(3, OTHER.id());

    assertThat(metrics)
        .containsEntry("bowline.elections.total", 3L)
        .containsEntry("bowline.term", 3L)
        .containsEntry("bowline.leading", 0L);
    assertThat(events)
        .startsWith(
            "LEADERSHIP follower in term 2, leader unknown",
            "LEADERSHIP follower in term 2, leader n2");
    observer.setLeaderAddress("n2:2");
    assertThat(observer.view().leaderAddress()).isEqualTo("n2:2");
  }

  @Test
  void removedNodeReportsNoMembers() {
    observer.onMembershipChanged(5, INITIAL);
    assertThat(metrics).containsEntry("bowline.members", 2L);
    observer.onRemoved(6);
    assertThat(metrics).containsEntry("bowline.members", 0L);
    observer.onMembershipChanged(7, INITIAL);
    environment.run();

    assertThat(metrics).containsEntry("bowline.members", 0L);
    assertThat(node.events).containsSubsequence("members 2", "removed 6");
    assertThat(events).hasSize(3).contains("MEMBERSHIP this node was removed at index 6");
  }

  @Test
  void warnsOnlyOfStallsAndDivergenceAndFilesDiskProblemsUnderDisk() {
    List<HealthState.Problem> warned = new ArrayList<>();
    List<HealthState.Problem> ofDisk = new ArrayList<>();
    for (HealthState.Problem problem : HealthState.Problem.values()) {
      if (!warningsOf(() -> observer.onHealthChanged(problem)).isEmpty()) {
        warned.add(problem);
      }
      if (events.getLast().equals("DISK not serving: " + problem.description())) {
        ofDisk.add(problem);
      }
      assertThat(observer.notServingReason()).isEqualTo(problem.description());
    }

    assertThat(warned)
        .containsExactly(
            HealthState.Problem.OUTVOTED,
            HealthState.Problem.DISK_STALLED,
            HealthState.Problem.APPLY_STUCK,
            HealthState.Problem.COMMIT_STALLED);
    assertThat(ofDisk)
        .containsExactly(HealthState.Problem.DISK_FULL, HealthState.Problem.DISK_STALLED);
    assertThat(metrics).containsEntry("bowline.serving", 0L);
    assertThat(warningsOf(() -> observer.onHealthChanged(null))).isEmpty();
    assertThat(events).endsWith("HEALTH serving");
    assertThat(observer.notServingReason()).isNull();
  }

  @Test
  void warningsNameTheProblem() {
    assertThat(warningsOf(observer::onDiskFull)).singleElement().asString().contains("no space");
    assertThat(warningsOf(observer::onStateLost))
        .singleElement()
        .asString()
        .contains("no local snapshot");
    assertThat(warningsOf(() -> observer.onSlowEntry(new Effect.SlowEntry(OTHER, 77))))
        .singleElement()
        .asString()
        .contains("77 bytes");
    assertThat(warningsOf(() -> observer.onLeaderless(60, List.of("n2 is down"), false)))
        .singleElement()
        .asString()
        .contains("60 s", "n2 is down", "not a voter", "no-leader.md");
    assertThat(warningsOf(() -> observer.onLeaderless(60, List.of(), true)))
        .singleElement()
        .asString()
        .doesNotContain("not a voter");
  }

  @Test
  void lostEntriesAreLoggedCountedAndPublished() {
    assertThat(warningsOf(() -> observer.onEntriesLost(new Effect.EntriesLost(OTHER, 9, 4))))
        .hasSize(1);

    assertThat(metrics).containsEntry("bowline.replication.losses.total", 1L);
    assertThat(events).singleElement().asString().startsWith("DISK n2 has lost");
  }

  @Test
  void transferAndHaltArePublished() {
    observer.onTransferStarted("requested");
    assertThat(warningsOf(() -> observer.onStopped("broken", null, 1))).hasSize(1);

    assertThat(events)
        .containsExactly(
            "LEADERSHIP starting leadership transfer: requested", "HEALTH halted: broken");
    assertThat(metrics).containsEntry("bowline.leading", 0L);
  }

  @Test
  void commitLatencyIsSampledOnceForEachCommittedBatch() {
    environment.paused.add(NodeEnvironment.Stage.LOG);
    node.propose(1);
    environment.advance(3 * MILLI);
    node.propose(1);
    environment.advance(2 * MILLI);
    environment.paused.clear();
    environment.run();
    assertThat(metrics).containsEntry("bowline.replication.seconds", 5 * MILLI);
    node.propose(1);

    assertThat(observer.commitTimes()).isEqualTo(new NodeObserver.CommitTimes(2, 5 * MILLI));
  }
}
