package io.bowline.raft.runtime.snapshot;

import static io.bowline.raft.runtime.state.SnapshotPurpose.OPERATOR;
import static io.bowline.raft.runtime.state.SnapshotPurpose.PEER;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.runtime.snapshot.SnapshotPolicy.Kind;
import io.bowline.raft.runtime.snapshot.SnapshotPolicy.Plan;
import io.bowline.raft.runtime.state.SnapshotPurpose;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SnapshotPolicyTest {
  private static final long INTERVAL = 800;
  private static final long SECOND = 1_000_000_000L;

  /// The generator always draws 0, so there is no jitter.
  private final SnapshotPolicy policy = new SnapshotPolicy(INTERVAL, () -> 0, 0, 0);

  private Plan plan(long index, long seconds, SnapshotPurpose... purposes) {
    return policy.plan(index, Set.copyOf(Arrays.asList(purposes)), List.of(), seconds * SECOND);
  }

  private long bytesUntilDue() {
    long bytes = 0;
    for (; !policy.isDue(); bytes++) {
      policy.onApplied(1);
    }
    return bytes;
  }

  @ParameterizedTest
  @CsvSource({
    // percent, free bytes, retained by other groups, limit for a database of 1,000 bytes
    "25, 9000, 0,    250",
    "0,  9000, 0,    0",
    "25, 400,  0,    100",
    "25, 0,    0,    0",
    "25, 9000, 2200, 50",
  })
  void limitsTheLogForAbsentMembers(int percent, long free, long others, long limit) {
    assertThat(SnapshotPolicy.absentLogLimit(percent, 1_000, free, others)).isEqualTo(limit);
  }

  @ParameterizedTest
  @CsvSource({
    // metadata, purpose, may retain log, reads the file back
    "false, PEER,       false, true",
    "true,  PEER,       true,  false",
    "true,  OPERATOR,   true,  true",
    "true,  COMPACTION, false, true",
  })
  void purposeDecidesRetentionAndVerification(
      boolean metadata, SnapshotPurpose purpose, boolean retains, boolean readsBack) {
    policy.setUsesMetadata(metadata);

    Plan plan = plan(9, 1, purpose);

    assertThat(plan.mayRetainLog()).isEqualTo(retains);
    assertThat(plan.needsReadBack()).isEqualTo(readsBack);
  }

  @ParameterizedTest
  @CsvSource({
    // metadata, purpose, seconds since the copy at index 5, kind, compaction limit
    "false, COMPACTION, 1, FULL,              9",
    "false, OPERATOR,   1, FULL,              9",
    "false, EXPIRY,     9, FULL,              9",
    "true,  COMPACTION, 4, METADATA,          5",
    "true,  COMPACTION, 5, METADATA,          9",
    "true,  EXPIRY,     4, METADATA,          5",
    "true,  EXPIRY,     5, EXPIRING_METADATA, 9",
    "true,  OPERATOR,   1, COPY,              9",
    "true,  PEER,       1, COPY,              9",
  })
  void choosesKindAndCompactionLimit(
      boolean metadata, SnapshotPurpose purpose, long seconds, Kind kind, long compactTo) {
    policy.setUsesMetadata(metadata);
    policy.onTaken(plan(5, 0, PEER), 100, 0);

    Plan plan = plan(9, seconds, purpose);

    assertThat(plan.kind()).isEqualTo(kind);
    assertThat(plan.compactTo()).isEqualTo(compactTo);
  }

  @ParameterizedTest
  @CsvSource({
    // metadata, purpose, succeeds, snapshot bytes, log bytes until the next snapshot
    "false, COMPACTION, true,  10,   800",
    "false, COMPACTION, true,  4000, 4000",
    "false, COMPACTION, false, 10,   100",
    "false, OPERATOR,   false, 4000, 500",
    "true,  OPERATOR,   true,  4000, 800",
    "true,  COMPACTION, false, 4000, 100",
    "true,  PEER,       false, 4000, 300",
  })
  void schedulesTheNextSnapshot(
      boolean metadata, SnapshotPurpose purpose, boolean succeeds, long bytes, long expected) {
    policy.setUsesMetadata(metadata);
    policy.onApplied(500);
    Plan plan = plan(5, 0, purpose);

    if (succeeds) {
      policy.onTaken(plan, bytes, 0);
    } else {
      policy.onFailed(plan, bytes, 0, 0);
    }

    assertThat(bytesUntilDue()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"10, 300, 500", "2000, 300, 1700", "10, 900, 0", "10, -1, 0"})
  void countsTheLogBeforeARestoredState(long snapshotBytes, long logBytes, long expected) {
    policy.onRestored(0, snapshotBytes, logBytes);

    assertThat(bytesUntilDue()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"PEER, 9, false", "PEER, 10, true", "OPERATOR, 2, true", "COMPACTION, 2, true"})
  void onlyPeersWaitAfterAFailedCopy(SnapshotPurpose purpose, long seconds, boolean accepted) {
    policy.setUsesMetadata(true);
    policy.onFailed(plan(5, 0, OPERATOR), 0, 0, 2 * SECOND);

    assertThat(policy.accepts(purpose, seconds * SECOND)).isEqualTo(accepted);
  }

  @Test
  void postponesInStepsUpToTheLimit() {
    long bytes = bytesUntilDue();
    while (policy.postpone(1_000)) {
      bytes += bytesUntilDue();
    }

    assertThat(bytes).isBetween(INTERVAL + 1_000, INTERVAL + 1_000 + INTERVAL / 8);
  }

  @ParameterizedTest
  @CsvSource({"COMPACTION, 29, false", "COMPACTION, 30, true", "OPERATOR, 999, false"})
  void quietGroupRetriesAFailureExceptOfACopy(SnapshotPurpose purpose, long seconds, boolean due) {
    policy.setUsesMetadata(true);
    policy.onFailed(plan(5, 0, purpose), 0, 0, 2 * SECOND);

    policy.onTick(false, seconds * SECOND);

    assertThat(policy.isDue()).isEqualTo(due);
  }

  @Test
  void planMeasuresTheLogSinceEachRetainedSnapshot() {
    policy.onSnapshotFound(2, 30);
    policy.onApplied(100);
    policy.onTaken(policy.plan(5, Set.of(), List.of(new EntryId(2, 1)), 0), 10, 0);
    policy.onApplied(40);

    Plan plan = policy.plan(9, Set.of(), List.of(new EntryId(5, 1), new EntryId(2, 1)), 0);

    assertThat(List.of(2L, 5L, 9L)).map(plan::logBytesAfter).containsExactly(170L, 40L, 0L);
  }
}
