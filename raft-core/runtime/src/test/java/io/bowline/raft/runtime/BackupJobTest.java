package io.bowline.raft.runtime;

import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.BackupOutcome;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.storage.snapshot.BackupFormat;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Tests the timeouts of a backup in virtual time.
class BackupJobTest {
  private final ManualEnvironment environment = new ManualEnvironment();

  /// Takes a backup of at least three writes, each of which lasts the given time.
  private BackupOutcome backup(OptionalLong timeoutNanos, long secondsPerWrite)
      throws StorageException {
    ManuallySteppedNode node = ManuallySteppedNode.startLeader(environment);
    OutputStream slow =
        new OutputStream() {
          @Override
          public void write(int b) {
            throw new AssertionError("a backup is written in chunks");
          }

          @Override
          public void write(byte[] part) {
            environment.advance(secondsPerWrite * SECOND);
          }
        };
    List<BackupOutcome> outcomes = new ArrayList<>();
    node.runtime.backup(slow, null, timeoutNanos, outcomes::add);
    environment.run();
    assertThat(outcomes).hasSize(1);
    return outcomes.getFirst();
  }

  @Test
  void backupThatMakesProgressOutlastsTheDefaultTimeout() throws Exception {
    assertThat(backup(OptionalLong.empty(), 50)).isInstanceOf(BackupOutcome.Written.class);
  }

  @Test
  void finishedOrFailedBackupClosesItsSnapshot() throws Exception {
    ManuallySteppedNode node = ManuallySteppedNode.startLeader(environment);
    OutputStream closed = OutputStream.nullOutputStream();
    closed.close();
    List<BackupOutcome> outcomes = new ArrayList<>();
    for (OutputStream out : List.of(OutputStream.nullOutputStream(), closed)) {
      node.runtime.backup(out, null, OptionalLong.empty(), outcomes::add);
      environment.advance(SECOND);
    }
    node.close();

    assertThat(outcomes).map(BackupOutcome.Written.class::isInstance).containsExactly(true, false);
    assertThat(environment.disk.open()).isZero();
  }

  private BackupOutcome write(ManuallySteppedNode node, OutputStream sink, byte @Nullable [] head) {
    List<BackupOutcome> outcomes = new ArrayList<>();
    node.runtime.backup(sink, head, OptionalLong.empty(), outcomes::add);
    environment.advance(SECOND);
    return outcomes.getFirst();
  }

  @Test
  void backupIsRepeatedExactlyWhileItsSnapshotExists() throws Exception {
    ManuallySteppedNode node = ManuallySteppedNode.startLeader(environment);
    ByteArrayOutputStream first = new ByteArrayOutputStream();
    ByteArrayOutputStream second = new ByteArrayOutputStream();
    BackupOutcome outcome = write(node, first, null);
    byte[] head = Arrays.copyOf(first.toByteArray(), BackupFormat.HEAD_BYTES);
    node.propose(10);
    node.snapshot();

    assertThat(write(node, second, head)).isEqualTo(outcome);
    assertThat(second.toByteArray()).isEqualTo(first.toByteArray());

    node.propose(10);
    node.snapshot();
    assertThat(write(node, second, head)).asString().contains("NO_SNAPSHOT");
    node.close();
    assertThat(environment.disk.open()).isZero();
  }

  @Test
  void anotherSnapshotOfTheSameEntryDoesNotRepeatABackup() throws Exception {
    ManuallySteppedNode node = ManuallySteppedNode.startLeader(environment);
    ByteArrayOutputStream first = new ByteArrayOutputStream();
    write(node, first, null);

    node.snapshot();

    assertThat(write(node, OutputStream.nullOutputStream(), first.toByteArray()))
        .asString()
        .contains("NO_SNAPSHOT");
  }

  @Test
  void backupFailsAfterAMinuteWithoutProgress() throws Exception {
    assertThat(backup(OptionalLong.empty(), 70)).asString().contains("TIMED_OUT", "no progress");
  }

  @Test
  void explicitTimeoutLimitsTheWholeBackup() throws Exception {
    assertThat(backup(OptionalLong.of(60 * SECOND), 50)).asString().contains("TIMED_OUT");
  }
}
