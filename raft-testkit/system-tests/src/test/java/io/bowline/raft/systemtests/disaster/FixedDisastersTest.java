package io.bowline.raft.systemtests.disaster;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.systemtests.disaster.HistoryWriter.Stop;
import io.bowline.raft.systemtests.disaster.Topology.Layout;
import io.bowline.raft.systemtests.disaster.Topology.State;
import java.io.IOException;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Recovers from a few chosen disasters, after which no intact write may be missing. */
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

    assertThat(result).isEqualTo(new Disaster.Result(Verdict.ALL, true, 4));
  }

  private void bootstrap(Topology topology) throws Exception {
    cluster = new HistoryWriter(topology, temp.resolve("history"));
    cluster.bootstrap();
  }

  private Damage stopAll(Stop how) throws IOException {
    return new Damage(cluster.finish(how), temp.resolve("disaster"));
  }

  /** Corrupts one of g0's writes, which are numbered from 1, in a node's log. */
  private static void corruptWrite(Damage damage, String node, int number) throws IOException {
    History history = damage.history;
    StoredReplica replica =
        StoredReplica.readAll(history.root(), history.topology().directory(node, "g0")).get("g0");
    damage.flipBit(replica.entries.get(history.writes().get("g0").get(number - 1).index()));
  }

  /** An unplanned election can make the history repeat a write, so g0 may have more. */
  private static void assertKeepsAllIntactWrites(Damage damage, int writes) throws Exception {
    Disaster disaster = new Disaster(damage, "n3");

    var results = disaster.recover();

    assertThat(results.values()).as("%s", disaster).allMatch(one -> one.verdict() == Verdict.ALL);
    assertThat(results.get("g0").keptWrites()).as("%s", disaster).isGreaterThanOrEqualTo(writes);
  }
}
