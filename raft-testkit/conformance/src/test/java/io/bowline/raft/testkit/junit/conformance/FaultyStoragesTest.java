package io.bowline.raft.testkit.junit.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Checks that each storage conformance test detects a defect, and that each defect fails only the
/// expected tests.
@Tag("slow")
class FaultyStoragesTest {
  private static Supplier<StorageMedium> underTest = MemoryMedium::new;

  /// The storage conformance tests, applied to a deliberately faulty storage. They are meant to
  /// fail, so only [ConformanceRun] runs them; the class name does not match the build's test
  /// pattern.
  static class Kit extends StorageConformance {
    @Override
    protected StorageMedium medium() {
      return underTest.get();
    }

    @Override
    protected Duration patience() {
      return Duration.ofMillis(300);
    }
  }

  static List<FaultyStorage> wrongStorages() {
    return Stream.of(
            FaultyMemoryStorages.ALL,
            CrashUnsafeStorages.ALL,
            FaultyDiskStorages.ALL,
            FaultySnapshotStorages.ALL)
        .flatMap(List::stream)
        .toList();
  }

  @ParameterizedTest
  @MethodSource("wrongStorages")
  void faultyStorageFailsExactlyTheExpectedTests(FaultyStorage wrong) {
    underTest = wrong.medium();

    ConformanceRun run = ConformanceRun.of(Kit.class);

    assertThat(run.failed())
        .as("tests that fail for a storage that %s: %s", wrong, run.failures())
        .containsExactlyInAnyOrderElementsOf(wrong.detectedBy());
  }

  @Test
  void storageWithoutDefectsPasses() {
    underTest = MemoryMedium::new;

    ConformanceRun run = ConformanceRun.of(Kit.class);

    assertThat(run.failures()).isEmpty();
    assertThat(run.passed()).hasSizeGreaterThan(15);
  }

  @Test
  void storageThatNeverCompactsPasses() {
    underTest = FaultySnapshotStorages::neverCompacts;

    ConformanceRun run = ConformanceRun.of(Kit.class);

    assertThat(run.failures()).isEmpty();
    assertThat(run.passed()).contains("compactionKeepsLaterEntries", "readBelowLogStartIsEmpty");
  }

  @Test
  void everyConformanceTestDetectsSomeFaultyStorage() {
    Set<String> seen = new TreeSet<>();
    wrongStorages().forEach(wrong -> seen.addAll(wrong.detectedBy()));

    assertThat(seen).isEqualTo(ConformanceRun.testsOf(StorageConformance.class));
  }
}
