package io.bowline.raft.systemtests.disaster;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.fixtures.DisasterSteps;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.DisasterRecovery;
import io.bowline.raft.storage.directory.disaster.Plan;
import io.bowline.raft.storage.directory.disaster.PlanFormat;
import io.bowline.raft.storage.directory.disaster.Source;
import io.bowline.raft.storage.shared.DestroyJournal;
import io.bowline.raft.systemtests.disaster.HistoryWriter.Stop;
import io.bowline.raft.systemtests.disaster.Topology.Layout;
import io.bowline.raft.systemtests.disaster.Topology.State;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// Recovers from a few chosen disasters, after which no intact write may be missing.
class FixedDisastersTest {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path temp;

  private HistoryWriter cluster;

  @AfterEach
  void close() throws IOException {
    cluster.close();
  }

  @Test
  void corruptLogOfAHigherTermBeatsTheLongerLogOfADeposedLeader() throws Exception {
    bootstrap(new Topology(Layout.OWN_DIRECTORY, State.MEMORY, 3, 3));
    cluster.depose("n1", "g0", 30, Stop.CRASH);
    cluster.write("g0", 9);
    Damage damage = stopAll(Stop.CRASH);
    damage.lose("n2");
    corruptWrite(damage, "n3", 10);

    assertKeepsAllIntactWrites(damage, 9);
  }

  @Test
  void logOfOneHostContinuesTheDatabaseOfAnother() throws Exception {
    bootstrap(new Topology(Layout.OWN_DIRECTORY, State.DATABASE, 3, 3));
    cluster.padCommands(300);
    cluster.write("g0", 54);
    cluster.stop("n2", Stop.GRACEFUL);
    cluster.padCommands(0);
    cluster.write("g0", 5);
    Damage damage = stopAll(Stop.GRACEFUL);
    damage.lose("n1");
    damage.delete(Path.of("n3/g0/database"));

    assertKeepsAllIntactWrites(damage, 60);
  }

  @Test
  void corruptHostDirectoryContinuesABackupFromBeforeItsSnapshot() throws Exception {
    bootstrap(new Topology(Layout.HOST_DIRECTORY, State.DATABASE, 3, 3).withoutCleaning());
    cluster.write("g0", 4);
    cluster.backUp("n1", "g0");
    cluster.write("g0", 4);
    cluster.writeUpToSnapshot("g0");
    cluster.write("g0", 10);
    Damage damage = stopAll(Stop.GRACEFUL);
    damage.lose("n1", "n2");
    damage.delete(Path.of("n3/db"));
    corruptWrite(damage, "n3", 2);

    assertKeepsAllIntactWrites(damage, 20);
  }

  @Test
  void learnerWithAJointMembershipBeatsAFencedVoter() throws Exception {
    bootstrap(new Topology(Layout.TWO_HOST_DIRECTORIES, State.MEMORY, 3, 4));
    cluster.addLearner("n4", "g0");
    cluster.restoreOldCopy("n3", "g0");
    cluster.fence("n3", "g0");
    cluster.write("g0", 3);
    cluster.beginToSwapVoter("g0", "n1", "n2", "n4");
    Damage damage = stopAll(Stop.CRASH);
    damage.lose("n1", "n2");

    assertKeepsAllIntactWrites(damage, 6);
  }

  @Test
  void databaseOfAnEarlierGroupIsIgnoredAlthoughItHasAHigherIndex() throws Exception {
    bootstrap(new Topology(Layout.OWN_DIRECTORY, State.DATABASE, 3, 3));
    cluster.stop("n3", Stop.GRACEFUL);
    cluster.write("g0", 25);
    cluster.recoverAlone("n3", "g0");
    cluster.write("g0", 9);
    Damage damage = stopAll(Stop.GRACEFUL);
    damage.lose("n2");
    damage.delete(Path.of("n1/g0/raft"));
    corruptWrite(damage, "n3", 9);

    assertKeepsAllIntactWrites(damage, 10);
  }

  @Test
  void planWarnsOfTheEntriesThatAnEarlierSalvageHasDropped() throws Exception {
    bootstrap(new Topology(Layout.HOST_DIRECTORY, State.MEMORY, 3, 3).withoutCleaning());
    cluster.write("g0", 9);
    Damage damage = stopAll(Stop.GRACEFUL);
    damage.lose("n1", "n2");
    corruptWrite(damage, "n3", 5);
    damage.salvage(damage.history.topology().directory("n3", "g0"), new SplittableRandom(1));

    Disaster.Result result = new Disaster(damage, "n3").recover().get("g0");

    assertThat(result.verdict()).isEqualTo(Verdict.ALL);
    assertThat(result.keptWrites()).isEqualTo(4);
    assertThat(result.forecast().orElseThrow().toString()).contains("may lose", "n3 (damaged log)");
  }

  @ParameterizedTest
  @EnumSource(names = {"OWN_DIRECTORY", "HOST_DIRECTORY"})
  void damagedLogCompletesAQuorumOnlyIfItShowsItsEnd(Layout layout) throws Exception {
    bootstrap(new Topology(layout, State.MEMORY, 3, 3).withoutCleaning());
    cluster.write("g0", 9);
    History history = cluster.finish(Stop.GRACEFUL);
    Damage inMiddle = new Damage(history, temp.resolve("middle"));
    Damage atEnd = new Damage(history, temp.resolve("end"));
    inMiddle.lose("n1");
    atEnd.lose("n1");
    corruptWrite(inMiddle, "n2", 5);
    atEnd.zeroFrom(entryOfWrite(history, "n2", 5));

    assertThat(forecast(inMiddle)).isEqualTo("g0 keeps every acknowledged write");
    assertThat(forecast(atEnd)).contains("may lose", "n1 (lost), n2 (damaged log)");
  }

  @Test
  void entriesThatADamagedLogHasOverwrittenAreNoLoss() throws Exception {
    bootstrap(new Topology(Layout.OWN_DIRECTORY, State.MEMORY, 3, 3).withoutCleaning());
    cluster.depose("n1", "g0", 30, Stop.GRACEFUL);
    cluster.start("n1");
    cluster.write("g0", 9);
    Damage damage = stopAll(Stop.GRACEFUL);
    damage.lose("n2");
    corruptWrite(damage, "n1", 5);

    assertThat(forecast(damage)).isEqualTo("g0 keeps every acknowledged write");
  }

  @Test
  void logThatIsOlderThanItsSnapshotNeitherVotesNorShowsItsEnd() throws Exception {
    bootstrap(new Topology(Layout.HOST_DIRECTORY, State.MEMORY, 3, 3).withoutCleaning());
    cluster.write("g0", 3);
    cluster.depose("n1", "g0", 1, Stop.CRASH);
    cluster.write("g0", 3);
    cluster.snapshot("n2", "g0");
    Damage damage = stopAll(Stop.CRASH);
    damage.lose("n1");
    damage.zeroFrom(entryOfWrite(damage.history, "n2", 3));

    assertThat(forecast(damage)).contains("may lose", "n2 (damaged log)");
  }

  /// The groups of a host directory share one log, so a file of g1 also tells about g0.
  @ParameterizedTest
  @CsvSource({"OWN_DIRECTORY, g0", "HOST_DIRECTORY, g0", "HOST_DIRECTORY, g1"})
  void logThatEndsBeforeASnapshotOfTheSameTermDoesNotShowItsEnd(Layout layout, String group)
      throws Exception {
    bootstrap(new Topology(layout, State.MEMORY, 3, 3).withoutCleaning());
    cluster.write("g0", 3);
    cluster.write(group, 2);
    cluster.snapshot("n2", group);
    Damage damage = stopAll(Stop.CRASH);
    damage.lose("n1");
    damage.zeroFrom(entryOfWrite(damage.history, "n2", 3));

    assertThat(forecast(damage)).contains("may lose", "n2 (damaged log)");
  }

  @Test
  void replicaWithoutTheFolderOfItsSegmentsIsRecoveredFromItsSnapshot() throws Exception {
    bootstrap(new Topology(Layout.OWN_DIRECTORY, State.MEMORY, 3, 3));
    cluster.write("g0", 3);
    cluster.snapshot("n3", "g0");
    Damage damage = stopAll(Stop.GRACEFUL);
    damage.lose("n1", "n2");
    damage.delete(damage.history.topology().directory("n3", "g0").log().resolve("log"));

    assertKeepsAllIntactWrites(damage, 4);
  }

  @Test
  void hostThatKeepsNoGroupStillOwesTheCleanupOfADestroyedOne() throws Exception {
    bootstrap(new Topology(Layout.HOST_DIRECTORY, State.MEMORY, 3, 3));
    Damage damage = stopAll(Stop.GRACEFUL);
    damage.lose("n1", "n2");
    Path log = damage.root.resolve(damage.history.topology().directory("n3", "g0").log());
    GroupId gone = GroupId.of("gone");
    new DestroyJournal(new FileDisk(), log).begin(gone, Incarnation.draw(new SplittableRandom(1)));

    new Operator(damage, "n3").recover();

    assertThat(new DestroyJournal(new FileDisk(), log).groups()).containsExactly(gone);
  }

  @Test
  void backupOfAnotherGroupWithTheSameLastEntryIsNotTakenForTheReportedOne() throws Exception {
    bootstrap(new Topology(Layout.HOST_DIRECTORY, State.MEMORY, 1, 1));
    cluster.backUp("n1", "g0");
    cluster.backUp("n1", "g1");
    Damage damage = stopAll(Stop.GRACEFUL);
    damage.delete(Path.of("n1"));
    Plan plan = new Operator(damage, "n1").prepare(Set.of());
    List<Source> backups = plan.reports().getFirst().sources();
    assumeTrue(backups.get(0).last().equals(backups.get(1).last()), "an unplanned election");
    Files.copy(Path.of(backups.get(1).path()), Path.of(backups.get(0).path()), REPLACE_EXISTING);
    DisasterRecovery recovery =
        new DisasterRecovery(
            new FileDisk(), new SecureRandom(), DisasterSteps.rocksDbReader(), _ -> {});

    assertThatIllegalArgumentException()
        .isThrownBy(() -> recovery.apply(PlanFormat.encode(plan), NodeId.of("n1"), false))
        .withMessageContaining(backups.get(0) + " is missing or has changed");
  }

  private static String forecast(Damage damage) throws Exception {
    return new Disaster(damage, "n3").recover().get("g0").forecast().orElseThrow().toString();
  }

  private void bootstrap(Topology topology) throws Exception {
    cluster = new HistoryWriter(topology, temp.resolve("history"));
    cluster.bootstrap();
  }

  private Damage stopAll(Stop how) throws IOException {
    return new Damage(cluster.finish(how), temp.resolve("disaster"));
  }

  private static void corruptWrite(Damage damage, String node, int number) throws IOException {
    damage.flipBit(entryOfWrite(damage.history, node, number));
  }

  /// Finds one of g0's writes, which are numbered from 1, in a node's log.
  private static StoredReplica.Entry entryOfWrite(History history, String node, int number)
      throws IOException {
    StoredReplica replica =
        StoredReplica.readAll(history.root(), history.topology().directory(node, "g0")).get("g0");
    return replica.entries.get(history.writes().get("g0").get(number - 1).index());
  }

  /// An unplanned election can make the history repeat a write, so g0 may have more.
  private static void assertKeepsAllIntactWrites(Damage damage, int writes) throws Exception {
    Disaster disaster = new Disaster(damage, "n3");

    var results = disaster.recover();

    assertThat(results.values()).as("%s", disaster).allMatch(one -> one.verdict() == Verdict.ALL);
    assertThat(results.get("g0").keptWrites()).as("%s", disaster).isGreaterThanOrEqualTo(writes);
  }
}
