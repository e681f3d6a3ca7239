package io.bowline.raft.runtime.database;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.runtime.ManuallySteppedNode;
import io.bowline.raft.runtime.NodeSetup;
import io.bowline.raft.runtime.apply.CountingApplier;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.state.Applier;
import io.bowline.raft.runtime.state.ApplyStage;
import io.bowline.raft.runtime.state.CompatibilityLevels;
import io.bowline.raft.runtime.state.ReplicaCondition;
import io.bowline.raft.runtime.state.StateContext;
import io.bowline.raft.runtime.state.UnstoredEntries;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Tests what a node with a durable state machine trusts, repeats and counts after a restart.
class DurableRestartTest {
  private final ManualEnvironment environment = new ManualEnvironment();

  /// A counter that outlives its node, with the library's records.
  private static class Database extends CountingApplier implements Applier.Durable {
    final Map<byte[], StateRecord> records = new TreeMap<>(Arrays::compare);

    /// The records that a snapshot of the whole database brings with it.
    List<StateRecord> inSnapshot = List.of();

    @Override
    public Durable durable() {
      return this;
    }

    @Override
    public void apply(Commands commands) {
      super.apply(commands);
      store(commands.records());
    }

    @Override
    public void restore(InputStream state) throws IOException {
      records.clear();
      store(inSnapshot);
      super.restore(state);
    }

    @Override
    public List<StateRecord> stored() {
      return List.copyOf(records.values());
    }

    @Override
    public void store(List<StateRecord> changes) {
      changes.forEach(change -> records.put(change.key(), change));
      records.values().removeIf(record -> record.value() == null);
    }
  }

  /// A database whose first sync fails.
  private static class FailingSync extends Database implements Applier.Syncable {
    private final StorageException error;
    private int syncs;

    FailingSync(StorageException error) {
      this.error = error;
    }

    @Override
    public Syncable syncable() {
      return this;
    }

    @Override
    public Callable<?> beginSync() {
      return () -> {
        if (++syncs == 1) {
          throw error;
        }
        return null;
      };
    }

    @Override
    public long estimatedSnapshotBytes() {
      return 0;
    }
  }

  private ManuallySteppedNode start(Database database) throws StorageException {
    ManuallySteppedNode node = new ManuallySteppedNode(environment, database);
    node.runtime.start();
    environment.advance(ManualEnvironment.MILLI);
    return node;
  }

  private static SnapshotFiles files(ManuallySteppedNode node) {
    return Objects.requireNonNull(node.setup.storage().snapshots());
  }

  /// Leaves a snapshot of two commands on disk, and returns the database that it was taken of.
  private Database snapshotTwoCommands() throws StorageException {
    Database database = new Database();
    ManuallySteppedNode node = start(database);
    node.propose(1);
    node.propose(1);
    node.snapshot();
    node.close();
    return database;
  }

  private void interruptRestore(Database database) throws StorageException {
    database.inRestore =
        () -> {
          throw new IllegalStateException("interrupted");
        };
    ManuallySteppedNode node = start(database);
    assertThat(node.runtime.haltedBecause())
        .contains("cannot be restored", "IllegalStateException");
    node.close();
    database.inRestore = () -> {};
  }

  @Test
  void interruptedRestoreIsRepeatedAlthoughItBroughtValidRecords() throws StorageException {
    Database database = new Database();
    database.inSnapshot = snapshotTwoCommands().stored();
    interruptRestore(database);

    ManuallySteppedNode node = start(database);

    assertThat(database.count).isEqualTo(2);
    assertThat(files(node).marks().isRestoring()).isFalse();
    node.close();
    start(database);
    assertThat(database.restores).as("a confirmed restore is not repeated").isOne();
  }

  @Test
  void recordsBroughtBySnapshotAreNeitherReadNorKept() throws StorageException {
    snapshotTwoCommands();
    Database database = new Database();
    StateRecord foreign = StateRecord.put(new byte[] {3}, new byte[1]);
    database.inSnapshot = List.of(foreign);
    interruptRestore(database);

    start(database);

    assertThat(database.count).isEqualTo(2);
    assertThat(database.stored()).doesNotContain(foreign);
  }

  @Test
  void restoreIsRepeatedIfOnlyTheWritesOfStoreSurvive() throws StorageException {
    snapshotTwoCommands();
    Database database = new Database();
    ManuallySteppedNode node = new ManuallySteppedNode(environment, database);
    environment.paused.add(Stage.LOG); // no entry follows the restore
    node.runtime.start();
    environment.run();
    assertThat(database.restores).isOne();
    Database afterCrash = new Database();
    afterCrash.store(database.stored());
    environment.paused.clear();
    node.close();

    start(afterCrash);

    assertThat(afterCrash.count).isEqualTo(2);
  }

  @Test
  void restoreIsRepeatedIfItsSyncLackedSpace() throws StorageException {
    snapshotTwoCommands();
    Database database = new FailingSync(StorageException.full("no room to flush"));

    ManuallySteppedNode node = start(database);
    environment.advance(10 * ManualEnvironment.SECOND);

    assertThat(node.runtime.haltedBecause()).isNull();
    assertThat(database.restores).isEqualTo(2);
    assertThat(node.runtime.store().losses().count()).as("as after restoring a backup").isZero();
  }

  @Test
  void failedFsyncAfterARestoreHaltsEvenIfSpaceWasShort() throws StorageException {
    snapshotTwoCommands();
    var error = new StorageException("fsync failed", new IOException("No space left on device"));

    ManuallySteppedNode node = start(new FailingSync(error));

    assertThat(node.runtime.haltedBecause()).contains("fsync failed");
  }

  @Test
  void corruptSyncHaltsANodeThatCannotRestoreASnapshot() throws StorageException {
    Database database =
        new FailingSync(StorageException.corrupt("a bad block")) {
          @Override
          public @Nullable Snapshots snapshots() {
            return null;
          }
        };
    ManuallySteppedNode node = start(new Database());
    NodeSetup setup = node.setup;
    List<String> halts = new ArrayList<>();
    Membership three =
        Membership.of(
            Stream.of("n1", "n2", "n3")
                .map(id -> Member.voter(NodeId.of(id), id + ":1"))
                .toArray(Member[]::new));
    DatabaseStore store =
        new DatabaseStore(
            new StateContext(
                setup.environment(),
                setup.storage(),
                database,
                setup.config(),
                new CompatibilityLevels(1),
                new ReplicaCondition(environment::reportBug),
                new SnapshotThrottle(environment, 1 << 30, () -> true),
                node.runtime.snapshots(),
                new UnstoredEntries(setup.host().unstoredBudget()),
                setup.metrics(),
                (_, _) -> {},
                () -> {},
                (reason, _) -> halts.add(reason)),
            new DatabaseContext(
                setup.host().syncLimiter(),
                /* rebuildsFromPeers= */ true,
                0,
                /* mayBeTemporary= */ false,
                () -> three,
                () -> true,
                () -> false,
                _ -> {},
                (_, _) -> {}),
            three);

    store.onApplied(setup.storage().read(1, 1), /* hasCommands= */ false, /* raisesLevel= */ true);
    Object stageAtIndexOne =
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {ApplyStage.class}, (_, _, _) -> 1L);
    store.betweenBatches((ApplyStage) stageAtIndexOne, store.initialSessions(three.settings()));
    environment.run();

    assertThat(halts).singleElement().asString().contains("failed to sync", "a bad block");
  }

  @Test
  void rebuildDistrustsStateWithoutRecords() throws StorageException {
    ManuallySteppedNode node = start(new Database());
    node.propose(1);
    Database partlyRestored = new Database();
    partlyRestored.count = -1;
    DatabaseStore.invalidate(partlyRestored, node.setup.storage());
    node.close();

    start(partlyRestored);

    assertThat(partlyRestored.count).as("the log is not replayed onto it").isEqualTo(-1);
  }

  /// Older releases know no marker.
  @Test
  void rebuildInvalidatesTheRecordsButKeepsTheirBootstrapId() throws StorageException {
    Database database = new Database();
    ManuallySteppedNode node = start(database);
    node.propose(1);

    DatabaseStore.invalidate(database, node.setup.storage());

    var position = Objects.requireNonNull(DurableStateRecords.readPosition(database.stored()));
    assertThat(position.incomplete()).isTrue();
    assertThat(position.bootstrapId()).isEqualTo(node.setup.storage().identity().founding().id());
  }

  @Test
  void rebuildOnlyMarksADatabaseThatCanSync() throws StorageException {
    Database database = new FailingSync(new StorageException("no sync is due"));
    ManuallySteppedNode node = start(database);
    node.propose(1);
    List<StateRecord> before = database.stored();

    DatabaseStore.invalidate(database, node.setup.storage());

    assertThat(files(node).marks().isRestoring()).isTrue();
    assertThat(database.stored()).isNotEmpty().isEqualTo(before);
  }

  @Test
  void entriesAppliedBeforeRestartsCountTowardsTheNextSnapshot() throws StorageException {
    Database database = new Database();
    for (int restart = 0; restart < 12; restart++) {
      ManuallySteppedNode node = start(database);
      node.propose(30_000);
      node.close();
    }

    assertThat(database.captures).isBetween(3, 4);
    assertThat(start(database).setup.storage().compactedIndex()).isPositive();
  }

  @Test
  void restartWithoutRestoreReportsTheNewestSnapshot() throws StorageException {
    Database database = snapshotTwoCommands();

    ManuallySteppedNode node = start(database);

    assertThat(database.restores).isZero();
    assertThat(node.runtime.snapshots().newest())
        .extracting(newest -> newest.index(), newest -> newest.bytes())
        .containsExactly(3L, files(node).newestBytes());
    assertThat(node.metrics.values).containsEntry("bowline.snapshot.index", 3L);
  }
}
