package io.bowline.raft.testkit.junit.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Checks that [DurableStateConformance] fails each broken database, for the right reason.
@Tag("slow")
class FaultyDatabasesTest {
  private static final String KILL_TEST = "killedProcessRecoversAConsistentState";

  abstract static class Kit extends DurableStateConformance<String, Long, FaultyDatabase> {
    private final FaultyDatabase.Fault fault;

    Kit(FaultyDatabase.Fault fault) {
      this.fault = fault;
    }

    @Override
    protected FaultyDatabase open(Path directory) throws IOException {
      return new FaultyDatabase(fault, directory);
    }

    @Override
    protected List<String> commands() {
      return IntStream.range(0, 12).mapToObj(i -> "word" + i / 2).toList();
    }

    @Override
    protected long fingerprint(FaultyDatabase state) {
      return state.fingerprint();
    }
  }

  static final class TwoCommits extends Kit {
    TwoCommits() {
      super(FaultyDatabase.Fault.COMMITS_BEFORE_RECORDS);
    }
  }

  static final class NoSync extends Kit {
    NoSync() {
      super(FaultyDatabase.Fault.SYNC_DOES_NOTHING);
    }
  }

  static final class MergingRestore extends Kit {
    MergingRestore() {
      super(FaultyDatabase.Fault.RESTORE_KEEPS_OLD_KEYS);
    }
  }

  static final class LiveSnapshot extends Kit {
    LiveSnapshot() {
      super(FaultyDatabase.Fault.SNAPSHOT_SEES_LATER_COMMANDS);
    }
  }

  static final class FlushingHeldBatches extends Kit {
    FlushingHeldBatches() {
      super(FaultyDatabase.Fault.SYNC_WRITES_HELD_BATCHES);
    }
  }

  private static Map<String, String> failures(Class<? extends Kit> kit) {
    Map<String, String> failures = new TreeMap<>();
    ConformanceRun.of(kit)
        .failures()
        .forEach((test, message) -> failures.put(test.replace("(Path)", ""), message));
    return failures;
  }

  @Test
  void commandsCommittedWithoutTheirRecordsAreFoundByAKill() {
    Map<String, String> failures = failures(TwoCommits.class);

    assertThat(failures).containsOnlyKeys(KILL_TEST);
    assertThat(failures.get(KILL_TEST)).contains("END_OF_COMMANDS", "the state is not that of");
  }

  @Test
  void syncThatDoesNothingIsFoundByAKill() {
    Map<String, String> failures = failures(NoSync.class);

    assertThat(failures).containsOnlyKeys(KILL_TEST);
    assertThat(failures.get(KILL_TEST)).contains("END_OF_SYNC", "lost a write");
  }

  @Test
  void heldBatchOnDiskIsFoundByAKill() {
    assertThat(failures(FlushingHeldBatches.class).get(KILL_TEST))
        .contains("SYNC_BETWEEN_HELD_BATCHES", "12 commands");
  }

  @Test
  void restoreThatKeepsOldKeysIsFound() {
    assertThat(failures(MergingRestore.class))
        .containsOnlyKeys("restoreReplacesAUsedOrPartlyRestoredState", KILL_TEST);
  }

  @Test
  void snapshotThatSeesLaterCommandsIsFound() {
    assertThat(failures(LiveSnapshot.class)).containsOnlyKeys("snapshotIgnoresLaterCommands");
  }
}
