package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.directory.StorageFixture;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A host must serve neither from an unmounted disk nor from a restored copy. */
class HostDirectoryGuardsTest {
  private static final GroupFactory FACTORY =
      (host, group) -> host.group(group, new HookedMachine());

  @TempDir Path mountPoint;

  @Test
  void refusesAnEmptyOrMissingDirectoryAndWritesNothing() throws Exception {
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = open(network)) {
      for (Path path : List.of(mountPoint, mountPoint.resolve("data"))) {
        assertThatThrownBy(() -> host.resumeDirectory(path, StorageFixture.SMALL, FACTORY))
            .hasMessageContaining(path.toString())
            .isInstanceOfSatisfying(
                RaftException.class,
                e -> assertThat(e.reason()).isEqualTo(RaftException.Reason.NO_DIRECTORY));
      }
    }
    assertThat(mountPoint).isEmptyDirectory();
  }

  @Test
  void opensAnExistingDirectory() throws Exception {
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = open(network)) {
      host.directory(mountPoint, StorageFixture.SMALL, FACTORY)
          .place(StorageFixture.GROUP)
          .bootstrap(
              StorageFixture.CLUSTER,
              StorageFixture.GROUP,
              StorageFixture.NODE,
              StorageFixture.INITIAL,
              new SplittableRandom(1))
          .close();
    }
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = open(network)) {
      assertThat(host.resumeDirectory(mountPoint, StorageFixture.SMALL, FACTORY).groups())
          .containsExactly(StorageFixture.GROUP);
    }
  }

  @Test
  void fenceHaltsOtherGroupsWithItsReason() throws Exception {
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = open(network)) {
      HostDirectory directory = host.directory(mountPoint, StorageFixture.SMALL, FACTORY);
      GroupId other = GroupId.of("other");
      HookedMachine machine = new HookedMachine();
      CompletableFuture<String> haltReason = new CompletableFuture<>();
      host.group(other, machine)
          .commands(machine.commands())
          .replies(machine.replies())
          .storage(directory.place(other))
          .listener(
              new RaftListener() {
                @Override
                public void halted(String reason) {
                  haltReason.complete(reason);
                }
              })
          .join();

      try (var copy =
          directory
              .place(StorageFixture.GROUP)
              .bootstrap(
                  StorageFixture.CLUSTER,
                  StorageFixture.GROUP,
                  StorageFixture.NODE,
                  StorageFixture.INITIAL,
                  new SplittableRandom(1))) {
        copy.fence("restored copy");
      }

      assertThat(haltReason).succeedsWithin(Duration.ofSeconds(30)).isEqualTo("restored copy");
    }
  }

  private static RaftHost open(LoopbackNetwork network) throws RaftException {
    return RaftHost.builder()
        .cluster(StorageFixture.CLUSTER)
        .node(StorageFixture.NODE)
        .transport(network.transport("local:1"))
        .open();
  }
}
