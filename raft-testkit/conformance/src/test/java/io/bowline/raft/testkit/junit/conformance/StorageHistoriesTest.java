package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.disk.StorageException;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Runs many more [random histories][StorageHistory] on the built-in logs than the conformance
/// tests do.
///
/// By default it runs the seeds 1 to 200. `-Dbowline.seed` runs one seed, or gives the first seed
/// if `-Dbowline.seeds` gives their number.
@Tag("slow")
class StorageHistoriesTest {
  private static final int DEFAULT_SEEDS = 200;

  /// A long log takes several times as long as the rest of a history.
  private static final int SEEDS_PER_LONG_LOG = 20;

  @Test
  void ownLogMatchesModel() {
    runHistories("ownLogMatchesModel", SegmentedStorageConformanceTest::new);
  }

  @Test
  void sharedLogMatchesModel() {
    runHistories("sharedLogMatchesModel", SharedLogConformanceTest::new);
  }

  private static void runHistories(String test, Supplier<StorageConformance> kits) {
    Long given = Long.getLong("bowline.seed");
    long first = given == null ? 1 : given;
    int count = Integer.getInteger("bowline.seeds", given == null ? DEFAULT_SEEDS : 1);
    for (long seed = first; seed < first + count; seed++) {
      // Each history gets a new kit, so that no random state carries over from an earlier seed.
      StorageConformance kit = kits.get();
      try (StorageMedium medium = ((SimulatedDiskMedium) kit.medium()).withEmptyDisk(seed)) {
        new StorageHistory(new StorageFixture(medium, kit.patience()), seed, kit.patience())
            .run(seed % SEEDS_PER_LONG_LOG == 0);
      } catch (StorageException | RuntimeException | AssertionError e) {
        throw new AssertionError(
            "%s%nReplay: mvn test -pl raft-testkit/conformance -am -Dtest='StorageHistoriesTest#%s' -Dbowline.seed=%s"
                .formatted(e.getMessage(), test, seed),
            e);
      }
    }
  }
}
