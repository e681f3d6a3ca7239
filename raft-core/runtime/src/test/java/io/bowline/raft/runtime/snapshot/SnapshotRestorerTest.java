package io.bowline.raft.runtime.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CountingDisk;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.runtime.exec.FailureTracker;
import io.bowline.raft.runtime.exec.ForwardingEnvironment;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.observe.NodeEventListener;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.runtime.state.CompatibilityLevels;
import io.bowline.raft.runtime.state.ReplicaCondition;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests that a snapshot is not marked corrupt for unrelated failures, such as running out of file
/// descriptors.
public class SnapshotRestorerTest {
  private static final EntryId LAST = new EntryId(7, 3);
  private static final int STATE_BYTES = 1000;

  private final CrashDisk files = new CrashDisk();
  private final CountingDisk disk = new CountingDisk(files);
  private final SnapshotProgress progress =
      new SnapshotProgress(
          new ManualEnvironment(), new FailureTracker(() -> 0), new NoOpListener(), (_, _) -> {});
  private CompatibilityLevels levels = new CompatibilityLevels(1);
  private int pauses;
  private int pausesUntilDescriptors = Integer.MAX_VALUE;
  private byte[] restored = {};
  private final SnapshotRestorer.Target target = state -> restored = state.readAllBytes();

  @BeforeEach
  void publish() throws IOException {
    Snapshots.publish(Snapshots.on(files), LAST.index(), 0, STATE_BYTES);
  }

  @Test
  void retriesUntilFileDescriptorsAreAvailable() throws Exception {
    SnapshotFiles snapshots = Snapshots.on(disk);
    disk.limitTo(0);
    pausesUntilDescriptors = 3;

    assertThat(restore(snapshots).restore(_ -> true, target)).isNotNull();

    assertThat(pauses).isEqualTo(3);
    assertThat(restored).isEqualTo(Snapshots.content(-LAST.index(), STATE_BYTES));
  }

  @Test
  void waitsForFileDescriptorsToOpenAVerifiedSnapshot() throws Exception {
    SnapshotFiles snapshots = Snapshots.on(disk);
    snapshots.verify(LAST, Snapshots.FREE);
    disk.limitTo(0);
    pausesUntilDescriptors = 3;

    assertThat(restore(snapshots).restore(_ -> true, target)).isNotNull();
    assertThat(pauses).isEqualTo(3);
  }

  @Test
  void restoresOnlyASnapshotBeyondTheAppliedIndex() throws Exception {
    SnapshotRestorer restorer = restore(Snapshots.on(disk));

    assertThat(restorer.hasSnapshotAfter(LAST.index())).isFalse();
    assertThat(restorer.restore(index -> index > LAST.index(), target)).isNull();
    assertThat(restored).isEmpty();
    assertThat(restorer.restore(index -> index >= LAST.index(), target)).isNotNull();
  }

  @Test
  void exhaustedRetriesDoNotMarkSnapshotCorrupt() throws Exception {
    SnapshotFiles snapshots = Snapshots.on(disk);
    disk.limitTo(0);

    assertThatThrownBy(() -> restore(snapshots).restore(_ -> true, target))
        .hasMessageContaining("out of file descriptors");
    assertThatThrownBy(snapshots::newest)
        .isInstanceOfSatisfying(
            StorageException.class, error -> assertThat(error.retryable()).isTrue());

    assertThat(snapshots.kept()).containsExactly(LAST);
    disk.limitTo(10);
    assertThat(snapshots.newest()).isEqualTo(Snapshots.meta(LAST.index()));
  }

  @Test
  void failedOpenLeavesNoOperationInProgress() throws Exception {
    SnapshotFiles snapshots = Snapshots.on(disk);
    snapshots.verify(LAST, Snapshots.FREE);
    disk.limitTo(0);
    assertThatThrownBy(() -> restore(snapshots).restore(_ -> true, target))
        .hasMessageContaining("out of file descriptors");
    assertThat(progress.inProgress()).isEmpty();

    disk.limitTo(10);
    files.delete(Snapshots.file(LAST.index()));
    assertThat(restore(snapshots).restore(_ -> true, target)).isNull();
    assertThat(snapshots.kept()).isEmpty();
  }

  /// A running node can receive a snapshot from its leader that needs newer software.
  @Test
  void snapshotThatNeedsNewerSoftwareIsRejectedButNotDeleted() throws Exception {
    SnapshotFiles snapshots = Snapshots.on(disk);
    levels = new CompatibilityLevels(0);

    assertThatThrownBy(() -> restore(snapshots).restore(_ -> true, target))
        .hasMessageContaining("needs application level 1, and this application has level 0");

    assertThat(restored).isEmpty();
    assertThat(snapshots.kept()).containsExactly(LAST);
  }

  private SnapshotRestorer restore(SnapshotFiles snapshots) {
    NodeEnvironment environment =
        new ForwardingEnvironment(NodeEnvironment.real("test", Runnable::run, disk)) {
          @Override
          public void pause(long nanos) {
            if (++pauses == pausesUntilDescriptors) {
              disk.limitTo(10);
            }
          }
        };
    return new SnapshotRestorer(
        snapshots,
        new ReplicaCondition(environment::reportBug),
        new GuardedEnvironment(environment, GroupId.of("g"), NodeId.of("n1")),
        new SnapshotThrottle(environment, 1 << 30, () -> true),
        progress,
        SnapshotCompression.NONE,
        levels);
  }

  public static class NoOpListener implements NodeEventListener {
    @Override
    public void removed(long index) {}

    @Override
    public void roleChanged(NodeRole role, long term, @Nullable NodeId leader) {}

    @Override
    public void membershipChanged(Membership membership) {}

    @Override
    public void serving(boolean serving) {}

    @Override
    public void snapshotTaken(long index, long bytes) {}

    @Override
    public void stateRestored(long index) {}

    @Override
    public void halted(String reason, @Nullable Throwable cause) {}
  }
}
