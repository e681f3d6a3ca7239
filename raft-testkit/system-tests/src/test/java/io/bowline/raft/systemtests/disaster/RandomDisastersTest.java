package io.bowline.raft.systemtests.disaster;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.storage.directory.disaster.LossVerdict.Kind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// Damages random histories in random ways, and recovers each [Disaster].
///
/// `-Dbowline.disasters` sets their number, and `-Dbowline.seed` the seed of the first history. A
/// seed fixes the steps and the damage, but not the elections, so a repeated run differs in detail.
/// A failure therefore keeps its files, in `java.io.tmpdir`.
@Tag("long")
class RandomDisastersTest {
  private static final int DISASTERS = Integer.getInteger("bowline.disasters", 200);
  private static final long FIRST_SEED =
      Long.getLong("bowline.seed", ThreadLocalRandom.current().nextInt(1_000_000_000));

  /// A history takes longer to write than a disaster takes to recover.
  private static final int DISASTERS_PER_HISTORY = 10;

  /// About one disaster in 250 leaves a group [Verdict#SHORT]. Many more mean that the plans choose
  /// badly, which their warnings would otherwise excuse.
  private static final int MAX_SHORT_GROUPS = 3 + DISASTERS / 50;

  /// Nine in ten groups that "probably lose writes" must have lost some. A run has only a few dozen
  /// of them, several from one history, so chance may add this many needless alarms.
  private static final int CHANCE_ALARMS = 3;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path temp;

  private final Map<String, Integer> counts = new TreeMap<>();
  private final List<String> failures = new ArrayList<>();
  private final List<Disaster.Result> results = new ArrayList<>();
  private int shortGroups;

  @Test
  void groupsKeepWhatIsPromisedAndVerdictsPredictTheirLosses() throws Exception {
    for (int done = 0; done < DISASTERS; done += DISASTERS_PER_HISTORY) {
      long seed = FIRST_SEED + done / DISASTERS_PER_HISTORY;
      runHistory(seed, Math.min(DISASTERS_PER_HISTORY, DISASTERS - done));
    }

    System.out.println(DISASTERS + " disasters from seed " + FIRST_SEED + ":");
    counts.forEach((what, count) -> System.out.printf("%6d %s%n", count, what));
    assertThat(failures).as("failed disasters, with their files in " + temp).isEmpty();
    assertThat(shortGroups).as("SHORT groups").isLessThanOrEqualTo(MAX_SHORT_GROUPS);
    // A plan that always says "may lose" would never be wrong.
    for (Kind kind : Kind.values()) {
      assertThat(forecastAs(kind)).as("groups with " + kind).hasSizeGreaterThan(DISASTERS / 100);
    }
    List<Disaster.Result> probable = forecastAs(Kind.PROBABLY_LOSES);
    assertThat(probable.stream().filter(result -> result.lostWrites() == 0).count())
        .as("needless alarms among %d groups that probably lose writes", probable.size())
        .isLessThanOrEqualTo(probable.size() / 10 + CHANCE_ALARMS);
  }

  private List<Disaster.Result> forecastAs(Kind kind) {
    return results.stream().filter(result -> result.isForecast(kind)).toList();
  }

  private void runHistory(long seed, int disasters) throws Exception {
    Path directory = temp.resolve("seed-" + seed);
    Dice dice = new Dice(seed);
    History history = RandomHistory.write(directory.resolve("history"), dice.split());
    System.out.println("seed " + seed + ": " + history.topology() + ": " + history.steps());
    int earlierFindings = failures.size() + shortGroups;
    for (int number = 0; number < disasters; number++) {
      runDisaster(history, directory.resolve("disaster-" + number), dice.split());
    }
    if (failures.size() + shortGroups == earlierFindings) {
      FileTrees.delete(directory);
    }
  }

  private void runDisaster(History history, Path directory, Dice dice) throws Exception {
    Damage damage = new Damage(history, directory);
    new RandomDamage(damage, dice).strike();
    Disaster disaster = new Disaster(damage, dice.pick(damage.survivingNodes()));
    int earlierShortGroups = shortGroups;
    try {
      for (var group : disaster.recover().entrySet()) {
        Disaster.Result result = group.getValue();
        count(result, history.changingGroups().contains(group.getKey()));
        if (result.isForecast(result.lostWrites() == 0 ? Kind.PROBABLY_LOSES : Kind.KEEPS)) {
          System.out.println("MISJUDGED " + group.getKey() + ": " + disaster);
        }
        if (result.verdict() == Verdict.SHORT) {
          shortGroups++;
          System.out.println("SHORT: " + disaster);
        }
      }
      disaster.coverage().forEach(met -> counts.merge("disasters with " + met, 1, Integer::sum));
      if (shortGroups == earlierShortGroups) {
        FileTrees.delete(directory);
      }
    } catch (AssertionError e) {
      e.printStackTrace(System.out);
      Files.writeString(Path.of(directory + ".txt"), e.getMessage());
      failures.add(temp.relativize(directory) + ": " + e.getMessage().lines().findFirst().get());
    }
  }

  /// A report does not say which entries are writes. Far more of these histories than of real ones
  /// end in an uncommitted change of voters, so such a group is left out of the share of alarms.
  private void count(Disaster.Result result, boolean isChanging) {
    String warning = result.wasWarned() ? " with a warning" : " without a warning";
    counts.merge("groups " + result.verdict() + warning, 1, Integer::sum);
    String row =
        "groups with the verdict %s that lost %s%s"
            .formatted(
                result.forecast().map(one -> one.kind().name()).orElse("none"),
                result.lostWrites() > 0 ? "writes" : "none",
                isChanging ? ", during a change of voters" : "");
    counts.merge(row, 1, Integer::sum);
    if (!isChanging) {
      results.add(result);
    }
  }
}
