package io.bowline.raft.runtime.database;

import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.state.Applier;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/// Tests when the databases of one host are synced.
class DatabaseSyncerTest {
  private final ManualEnvironment environment = new ManualEnvironment();
  private final SyncLimiter limiter = new SyncLimiter(environment);
  private final long startedAt = environment.nanoTime();
  private final List<Long> syncMillis = new ArrayList<>();
  private final List<String> events = new ArrayList<>();
  private Callable<?> duringSync = () -> null;

  private DatabaseSyncer open() {
    NodeId self = NodeId.of("n1");
    GuardedEnvironment guarded = new GuardedEnvironment(environment, GroupId.of("g"), self);
    Applier.Syncable database =
        new Applier.Syncable() {
          @Override
          public Callable<?> beginSync() {
            return () -> {
              syncMillis.add((environment.nanoTime() - startedAt) / MILLI);
              return duringSync.call();
            };
          }

          @Override
          public long estimatedSnapshotBytes() {
            return 0;
          }
        };
    Membership members = Membership.of(Member.voter(self, "local:1"));
    DatabaseDamage damage =
        new DatabaseDamage(guarded, false, () -> members, _ -> false, (_, _) -> {});
    AtomicReference<DatabaseSyncer> syncer = new AtomicReference<>();
    syncer.set(
        new DatabaseSyncer(
            database,
            limiter,
            guarded,
            damage,
            () -> syncer.get().syncIfDue(Runnable::run),
            (reason, _) -> events.add(reason)));
    return syncer.get();
  }

  @Test
  void delayDoublesWhileCommandsContinueAndResetsAfterAPause() {
    DatabaseSyncer syncer = open();
    for (int second = 0; second < 175; second++) {
      syncer.onCommandsApplied();
      environment.advance(SECOND);
    }
    assertThat(environment.timers()).as("an idle database costs nothing").isZero();
    environment.advance(125 * SECOND);
    syncer.onCommandsApplied();
    environment.advance(600 * SECOND);

    assertThat(syncMillis)
        .containsExactly(5_000L, 15_000L, 35_000L, 75_000L, 125_000L, 175_000L, 305_000L);
  }

  @Test
  void databasesTakeTurnsWithPausesNineTimesAsLong() {
    duringSync =
        () -> {
          environment.pause(100 * MILLI);
          return null;
        };
    environment.paused.add(Stage.STATE);
    List.of(open(), open(), open()).forEach(DatabaseSyncer::onCommandsApplied);
    environment.advance(5 * SECOND);
    environment.paused.clear();

    environment.advance(60 * SECOND);

    assertThat(syncMillis).containsExactly(5_000L, 6_000L, 7_000L);
  }

  @Test
  void hungSyncDelaysOtherDatabasesOnlyForOneTurn() {
    environment.paused.add(Stage.STATE);
    List.of(open(), open()).forEach(DatabaseSyncer::onCommandsApplied);
    environment.advance(5 * SECOND);
    environment.queuedTasks(Stage.STATE).clear();
    environment.paused.clear();

    environment.advance(60 * SECOND);

    assertThat(syncMillis).containsExactly(15_000L);
  }

  @Test
  void abandonWaitsForARunningSyncAndDropsAQueuedOne() {
    DatabaseSyncer running = open();
    DatabaseSyncer queued = open();
    duringSync =
        () -> {
          queued.stop();
          queued.abandon(() -> events.add("queued closed"));
          running.abandon(() -> events.add("running closed"));
          return events.add("synced");
        };
    environment.paused.add(Stage.STATE);
    List.of(running, queued).forEach(DatabaseSyncer::onCommandsApplied);
    environment.advance(5 * SECOND);
    environment.paused.clear();

    environment.run();

    assertThat(events).containsExactly("queued closed", "synced", "running closed");
    assertThat(environment.timers()).isZero();
  }

  @Test
  void failedSyncHaltsAndAlsoFailsTheSyncOfAQueuedSnapshot() throws Exception {
    DatabaseSyncer syncer = open();
    Callable<?> ofSnapshot = syncer.beginSync();
    duringSync =
        () -> {
          throw new IOException("fsync failed");
        };
    syncer.onCommandsApplied();
    environment.advance(5 * SECOND);
    duringSync = () -> null;

    assertThat(events).singleElement().asString().contains("failed to sync", "fsync failed");
    assertThatThrownBy(ofSnapshot::call).hasRootCauseMessage("fsync failed");
  }
}
