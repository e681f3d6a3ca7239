package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.PauseSkippingEnvironment;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests where a host creates a replica, and what the request may have to wait for.
class ReplicaCreationTest {
  private static final NodeId NODE = StorageFixture.NODE;
  private static final Membership SELF = Membership.of(Member.voter(NODE, "local:1"));
  private static final GroupId FIRST = GroupId.of("first");
  private static final GroupId NEW = GroupId.of("new");
  private static final GroupId HANGING = GroupId.of("hanging");

  @TempDir Path root;
  private final LoopbackNetwork network = new LoopbackNetwork();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();
  private final PauseSkippingEnvironment clock =
      new PauseSkippingEnvironment(NODE.value(), null, new CrowdedDisk());
  private RaftHost host;
  private HostDirectory original;

  /// Reports almost no free space for the directory named "crowded".
  private static final class CrowdedDisk extends ForwardingDisk {
    CrowdedDisk() {
      super(new FileDisk());
    }

    @Override
    public long usableBytes(Path directory) throws IOException {
      return directory.endsWith("crowded") ? 4096 : super.usableBytes(directory);
    }
  }

  @BeforeEach
  void open() throws RaftException {
    host =
        RaftHost.builder()
            .cluster(StorageFixture.CLUSTER)
            .node(NODE)
            .environment(clock)
            .transport(network.transport("local:1", clock))
            .open();
    original = directory("original");
    describe(host, FIRST).storage(original.place(FIRST)).bootstrap(SELF);
  }

  @AfterEach
  void close() {
    released.complete(true);
    host.close();
    network.close();
  }

  @Test
  void newReplicaGoesToTheDirectoryWithTheFewestGroups() throws RaftException {
    HostDirectory empty = directory("empty");

    assertThat(admin(30).create(NEW, SELF).join().problems()).isEmpty();

    assertThat(empty.groups()).containsExactly(NEW);
  }

  @Test
  void newReplicasAvoidDirectoriesThatAreShortOfSpaceOrCannotBeWritten() throws RaftException {
    directory("crowded");
    directory("unwritable").replicas.close();
    GroupId joined = GroupId.of("joined");

    assertThat(admin(30).create(NEW, SELF).join().problems()).isEmpty();
    assertThat(admin(30).join(joined, NODE).join().problems()).isEmpty();

    assertThat(original.groups()).containsExactly(FIRST, joined, NEW);
  }

  @Test
  void openingCreatingAndRestoringDoNotWaitForSnapshotsOrMaintenance() {
    RaftNode<?, ?> first = host.groups().get(FIRST);
    await().until(() -> first.snapshot().join() instanceof SnapshotOutcome.Taken);
    first.close();
    // More tasks than a pool ever runs at once.
    for (int i = 0; i < 300; i++) {
      host.environment().executor(Stage.STATE).execute(released::join);
      host.environment().executor(Stage.MAINTENANCE).execute(released::join);
    }

    assertThat(original.resumeAll(_ -> {})).succeedsWithin(Duration.ofSeconds(60));
    await().until(() -> host.groups().get(FIRST).runtime().lastApplied() > 0);
    assertThat(admin(30).create(NEW, SELF).join().problems()).isEmpty();
    FoundingId id = host.groups().get(NEW).runtime().bootstrapId();
    assertThat(admin(30).destroy(NEW, id, List.of(NODE)).join().problems()).isEmpty();
  }

  @Test
  void timeoutSaysWhatTheHostIsWaitingFor() {
    assertThat(admin(2).create(HANGING, SELF).join().problems().get(NODE))
        .contains("timed out", "GroupFactory");
  }

  private HostDirectory directory(String name) throws RaftException {
    return host.directory(root.resolve(name), StorageFixture.SMALL, this::describe);
  }

  private GroupBuilder<?, ?> describe(RaftHost on, GroupId group) {
    if (group.equals(HANGING)) {
      released.join();
    }
    return on.group(group, new CountingMachine()).commands(Codec.utf8()).replies(Codec.int64());
  }

  private GroupAdmin admin(int timeoutSeconds) {
    return host.groups().get(FIRST).admin().within(Duration.ofSeconds(timeoutSeconds)).groups();
  }
}
