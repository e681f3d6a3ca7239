package io.bowline.raft.harness.groups;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.StorageOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests that a long queue of a shared log is told from a stalled or full disk, and from a disk
/// that is slower than the others. The state is in a database whose calls wait for the log. The
/// election timeout is one second.
class BusySharedDiskTest {
  private static final int GROUPS = 8;

  /// Over half of a block, so that the writes of two groups never share one.
  private static final String LARGE_COMMAND = "x".repeat(2_200_000);

  private static final GroupId BYSTANDER = DamageCluster.GROUP;

  private final DamageCluster cluster = new DamageCluster(1, Layout.HOST_DIRECTORY, 3, GROUPS);
  private final int[] fsyncMillis = new int[3];
  private final List<Long> newTerms = new ArrayList<>();
  private final List<Boolean> healthReports = new ArrayList<>();

  @BeforeEach
  void start() {
    cluster.storageOptions = StorageOptions.defaults().withSegmentBytes(8 << 20);
    cluster.stateMachines = DurableHashingStateMachine::new;
    cluster.groupOptions = group -> group.listener(new Recorder());
    for (Machine machine : cluster.machines) {
      cluster.diskWrapper = disk -> new DelayedDisk(disk, machine.slot);
      machine.start();
    }
    cluster.awaitHealthy();
    run(1_000);
    newTerms.clear();
    healthReports.clear();
  }

  @Test
  void writesThatWaitForOtherGroupsKeepTheLeadersAndTheHealth() {
    Arrays.fill(fsyncMillis, 350);
    proposeLargeCommands();
    run(50);

    long start = cluster.simulation.now();
    cluster.write(BYSTANDER, "small");
    Duration wait = Duration.ofNanos(cluster.simulation.now() - start);
    run(5_000);

    assertThat(wait).isGreaterThan(Duration.ofMillis(2_200));
    assertThat(newTerms).isEmpty();
    assertThat(healthReports).isEmpty();
  }

  @Test
  void votesDoNotWaitForTheEntriesOfOtherGroups() {
    Machine successor = cluster.machines.get((cluster.leader(BYSTANDER).slot + 1) % 3);
    RaftNode<String, Long> leader = cluster.leader(BYSTANDER).node(BYSTANDER);
    Arrays.fill(fsyncMillis, 250);
    proposeLargeCommands();
    run(200);

    cluster.simulation.run(() -> {
      var _ = leader.admin().transfer(successor.id);
    });
    run(1_400); // Each of the two votes takes two blocks, and the queue has seven.

    assertThat(successor.node(BYSTANDER).leader()).isEqualTo(successor.id);
  }

  @Test
  void leaderWhoseQueueIsLongerThanItsFollowersGivesWay() {
    Machine leader = cluster.leader(BYSTANDER);
    fsyncMillis[leader.slot] = 600;
    proposeLargeCommands();
    run(200);
    propose(BYSTANDER, "small");

    run(1_400);
    assertThat(leader.node(BYSTANDER).isLeader()).isTrue();
    run(600);

    assertThat(leader.node(BYSTANDER).isLeader()).isFalse();
    assertThat(cluster.get(leader.node(BYSTANDER)::status).leader()).isNotNull();
  }

  /// Another disk is as busy, so no quorum stores the entry sooner and only the stall counts.
  @Test
  void diskThatStallsInALongQueueLosesTheLeadershipAfterOneAndAHalfTimeouts() {
    Machine leader = cluster.leader(BYSTANDER);
    fsyncMillis[leader.slot] = 350;
    fsyncMillis[(leader.slot + 1) % 3] = 350;
    proposeLargeCommands();
    run(200);
    propose(BYSTANDER, "small");
    run(300);
    fsyncMillis[leader.slot] = 60_000; // The last fsync that ends does so in 200 ms.

    run(1_500);
    assertThat(leader.node(BYSTANDER).isLeader()).isTrue();
    assertThat(healthReports).contains(false);
    run(400);

    assertThat(leader.node(BYSTANDER).isLeader()).isFalse();
  }

  @Test
  void fullDiskLosesTheLeadershipAfterOneTimeout() {
    Machine leader = cluster.leader(BYSTANDER);
    cluster.write(BYSTANDER, LARGE_COMMAND);
    leader.disk.full(true);

    propose(BYSTANDER, LARGE_COMMAND);
    run(1_200);

    assertThat(leader.node(BYSTANDER).isLeader()).isFalse();
  }

  private void proposeLargeCommands() {
    cluster.groups.keySet().stream()
        .filter(group -> !group.equals(BYSTANDER))
        .forEach(group -> propose(group, LARGE_COMMAND));
  }

  private void propose(GroupId group, String command) {
    RaftNode<String, Long> leader = cluster.leader(group).node(group);
    cluster.simulation.run(() -> {
      var _ = leader.propose(command);
    });
  }

  private void run(int millis) {
    cluster.simulation.run(Duration.ofMillis(millis));
  }

  private final class Recorder implements RaftListener {
    @Override
    public void healthChanged(boolean serving) {
      healthReports.add(serving);
    }

    @Override
    public void leadershipGained(long term) {
      newTerms.add(term);
    }
  }

  /// Delays the fsync of each block of the log.
  private final class DelayedDisk extends ForwardingDisk {
    private final int slot;

    DelayedDisk(Disk disk, int slot) {
      super(disk);
      this.slot = slot;
    }

    @Override
    protected DiskFile wrap(DiskFile file) {
      return new ForwardingDiskFile(file) {
        @Override
        public void force(Completion done) {
          if (fsyncMillis[slot] == 0) {
            file.force(done);
            return;
          }
          Executor caller = requireNonNull(cluster.simulation.running());
          long due = cluster.simulation.now() + Duration.ofMillis(fsyncMillis[slot]).toNanos();
          cluster.simulation.world(
              due, slot, "slow fsync", () -> caller.execute(() -> file.force(done)));
        }
      };
    }
  }
}
