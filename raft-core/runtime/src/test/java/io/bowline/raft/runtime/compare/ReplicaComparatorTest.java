package io.bowline.raft.runtime.compare;

import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static io.bowline.raft.storage.directory.StorageFixture.GROUP;
import static io.bowline.raft.storage.directory.StorageFixture.INITIAL;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static io.bowline.raft.storage.directory.StorageFixture.OTHER;
import static io.bowline.raft.storage.directory.StorageFixture.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.RaftEvent;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.observe.EventFeeds;
import io.bowline.raft.runtime.observe.RecordedMetrics;
import io.bowline.raft.storage.snapshot.ReplicaMarks;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReplicaComparatorTest {
  private static final FoundingId BOOTSTRAP = new FoundingId(1, 2);
  private static final long WINDOW_NANOS = 1L << 31;
  private static final HashReport.Standing TRUSTED =
      new HashReport.Standing(HashReport.Status.TRUSTED, 0);
  private static final String GAUGE = "bowline.diverged.peers";

  private final ManualEnvironment environment = new ManualEnvironment();
  private final GuardedEnvironment guarded = new GuardedEnvironment(environment, GROUP, NODE);
  private final RecordedMetrics metrics = new RecordedMetrics();
  private final ReplyHashes hashes = new ReplyHashes();
  private final List<HashReport> sent = new ArrayList<>();
  private final List<RaftEvent> events = new ArrayList<>();
  private final List<Boolean> verdicts = new ArrayList<>();
  private Membership members =
      INITIAL.naming(NODE, SELF.incarnation()).naming(OTHER.id(), OTHER.incarnation());
  private @Nullable FoundingId bootstrapId = BOOTSTRAP;
  private final ReplicaMarks marks = Snapshots.on(new CrashDisk()).marks();
  private final ReplicaComparator comparator =
      new ReplicaComparator(
          SELF,
          1,
          hashes,
          () -> members,
          () -> bootstrapId,
          marks,
          guarded,
          RecordedMetrics.reportingTo(metrics),
          EventFeeds.recordingTo(events, guarded),
          verdicts::add,
          _ -> {});

  ReplicaComparatorTest() throws IOException {}

  @BeforeEach
  void enable() {
    comparator.enable(
        4 * SECOND,
        (to, report) -> {
          assertThat(to).isEqualTo(OTHER.id());
          sent.add(report);
        });
  }

  /// Applies one command in a window of its own.
  private void apply(long index) {
    hashes.add(index, index * WINDOW_NANOS, index);
    hashes.onBatchApplied();
  }

  private static HashReport report(
      long stateId, HashReport.@Nullable State state, HashReport.Window... windows) {
    return new HashReport(
        BOOTSTRAP, OTHER.incarnation(), stateId, 1, state, List.of(windows), TRUSTED);
  }

  private Map<NodeId, String> receive(HashReport report) {
    comparator.onReport(OTHER.id(), report);
    environment.run();
    return comparator.differences();
  }

  private void diverge() {
    apply(1);
    assertThat(receive(report(7, null, new HashReport.Window(1, 1, 0))))
        .containsEntry(OTHER.id(), "the replies at indexes 1 to 1");
  }

  private List<Long> lastReportedWindows() {
    return sent.getLast().windows().stream().map(HashReport.Window::firstIndex).toList();
  }

  @Test
  void reportsOnlyAfterNewRepliesAndBacksOffToTheInterval() {
    hashes.onBatchApplied();
    assertThat(environment.timers()).isZero();

    long index = 0;
    for (long delay : new long[] {SECOND, 2 * SECOND, 4 * SECOND, 4 * SECOND}) {
      apply(++index);
      apply(++index);
      assertThat(environment.timers()).isOne();
      assertThat(environment.untilNextTimer()).isBetween(delay * 3 / 4, delay - 1);
      environment.advance(delay);
    }

    assertThat(sent).hasSize(4);
    assertThat(environment.timers()).isZero();
    assertThat(lastReportedWindows())
        .as("the last window may have grown since")
        .containsExactly(6L, 7L, 8L);
  }

  @Test
  void sendsNothingBeforeBootstrap() {
    bootstrapId = null;
    apply(1);
    environment.advance(SECOND);

    assertThat(sent).isEmpty();
  }

  @Test
  void differenceIsAnnouncedOnceAndAnsweredWithAllWindows() {
    apply(2);
    apply(3);
    environment.advance(SECOND);

    HashReport different = report(7, null, new HashReport.Window(2, 2, 0));
    receive(different);
    receive(different);

    assertThat(events)
        .singleElement()
        .extracting(RaftEvent::kind)
        .isEqualTo(RaftEvent.Kind.DIVERGENCE);
    assertThat(metrics.values).containsEntry(GAUGE, 1L);
    assertThat(sent).hasSize(2);
    assertThat(lastReportedWindows()).containsExactly(2L, 3L);
    hashes.onBatchApplied();
    environment.advance(2 * SECOND);
    assertThat(sent).as("the peer is reminded even without new replies").hasSize(3);
  }

  @Test
  void comparesOnlyWindowsWithTheSameRange() {
    apply(2);

    assertThat(
            receive(
                report(
                    7,
                    null,
                    hashes.windows().getFirst(),
                    new HashReport.Window(1, 2, 0),
                    new HashReport.Window(2, 3, 0))))
        .isEmpty();
    assertThat(metrics.values).isEmpty();
  }

  @Test
  void repliesOfAnotherApplicationLevelAreNoDivergenceUntilTheStatesDiffer() {
    apply(2);
    List<HashReport.Window> wrong = List.of(new HashReport.Window(2, 2, 0));

    receive(new HashReport(BOOTSTRAP, OTHER.incarnation(), 7, 2, null, wrong, TRUSTED));
    receive(new HashReport(BOOTSTRAP, OTHER.incarnation(), 7, 2, null, List.of(), TRUSTED));

    assertThat(comparator.versionDifferences())
        .containsEntry(OTHER.id(), "the replies at indexes 2 to 2");
    assertThat(comparator.differences()).isEmpty();
    assertThat(events).isEmpty();
    assertThat(metrics.values).isEmpty();

    comparator.onStateHashed(new HashReport.State(5, 1, 100));
    HashReport.State other = new HashReport.State(5, 1, 101);
    assertThat(receive(new HashReport(BOOTSTRAP, OTHER.incarnation(), 7, 2, other, wrong, TRUSTED)))
        .containsEntry(OTHER.id(), "the state at index 5");
    assertThat(comparator.versionDifferences()).isEmpty();
    assertThat(metrics.values).containsEntry(GAUGE, 1L);
  }

  @Test
  void ignoresOtherGroupsAndReplicasThatAreNotMembers() {
    apply(1);
    List<HashReport.Window> wrong = List.of(new HashReport.Window(1, 1, 0));

    assertThat(
            receive(
                new HashReport(
                    new FoundingId(3, 4), OTHER.incarnation(), 7, 1, null, wrong, TRUSTED)))
        .isEmpty();
    assertThat(
            receive(new HashReport(BOOTSTRAP, new Incarnation(9, 9), 7, 1, null, wrong, TRUSTED)))
        .isEmpty();
    members = INITIAL.naming(NODE, new Incarnation(9, 9)).naming(OTHER.id(), OTHER.incarnation());
    assertThat(receive(report(7, null, wrong.getFirst()))).isEmpty();
  }

  @Test
  void comparesStateHashesOfTheSameIndexAndVersion() {
    HashReport.State own = new HashReport.State(5, 1, 100);
    assertThat(receive(report(7, own))).isEmpty();
    comparator.onStateHashed(own);
    environment.run();
    assertThat(sent).singleElement().extracting(HashReport::state).isEqualTo(own);

    assertThat(receive(report(7, null))).isEmpty();
    assertThat(receive(report(7, own))).isEmpty();
    assertThat(receive(report(7, new HashReport.State(6, 1, 101)))).isEmpty();
    assertThat(receive(report(7, new HashReport.State(5, 2, 101)))).isEmpty();
    assertThat(receive(report(7, new HashReport.State(5, 1, 101))))
        .containsEntry(OTHER.id(), "the state at index 5");
  }

  @Test
  void differenceStaysUntilThePeerRestoresItsState() {
    diverge();

    assertThat(receive(report(7, null))).hasSize(1);
    assertThat(receive(report(8, null))).isEmpty();
    assertThat(metrics.values).containsEntry(GAUGE, 0L);
  }

  @Test
  void ownRestoreClearsTheDifferenceAndTellsThePeer() {
    comparator.onStateHashed(new HashReport.State(5, 1, 100));
    diverge();
    environment.advance(SECOND);

    hashes.onRestored();
    assertThat(comparator.differences()).isEmpty();
    environment.advance(2 * SECOND);

    HashReport last = sent.getLast();
    assertThat(last.stateId()).isNotEqualTo(sent.getFirst().stateId());
    assertThat(last.state()).isNull();
    hashes.onRestored();
    assertThat(environment.timers()).isZero();
  }

  @Test
  void differenceEndsWhenThePeerIsReplaced() {
    diverge();
    members = INITIAL.naming(NODE, SELF.incarnation()).naming(OTHER.id(), new Incarnation(9, 9));
    environment.advance(SECOND);

    assertThat(comparator.differences()).isEmpty();
    assertThat(metrics.values).containsEntry(GAUGE, 0L);
  }

  @Test
  void stopDropsQueuedWorkAndIgnoresLaterInput() {
    apply(1);
    comparator.onReport(OTHER.id(), report(7, null, new HashReport.Window(1, 1, 0)));
    comparator.stop();
    assertThat(environment.timers()).isZero();
    environment.run();
    comparator.onStateHashed(new HashReport.State(5, 1, 100));

    assertThat(environment.queuedTasks(NodeEnvironment.Stage.BACKGROUND)).isEmpty();
    assertThat(receive(report(8, null))).hasSize(1);
    assertThat(sent).isEmpty();
    assertThat(metrics.values).isEmpty();
  }
}
