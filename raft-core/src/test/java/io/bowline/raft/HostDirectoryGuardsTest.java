package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.directory.Fixture;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A host must serve neither from an unmounted disk nor from a restored copy. */
class HostDirectoryGuardsTest {
  private static final GroupFactory FACTORY = (host, group) -> host.group(group, new BentMachine());

  @TempDir Path mountPoint;

  @Test
  void refusesAnEmptyOrMissingDirectoryAndWritesNothing() throws Exception {
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = open(network)) {
      for (Path path : List.of(mountPoint, mountPoint.resolve("data"))) {
        assertThatThrownBy(() -> host.resumeDirectory(path, Fixture.SMALL, FACTORY))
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
      host.directory(mountPoint, Fixture.SMALL, FACTORY)
          .place(Fixture.GROUP)
          .bootstrap(
              Fixture.CLUSTER,
              Fixture.GROUP,
              Fixture.NODE,
              Fixture.INITIAL,
              new SplittableRandom(1))
          .close();
    }
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = open(network)) {
      assertThat(host.resumeDirectory(mountPoint, Fixture.SMALL, FACTORY).groups())
          .containsExactly(Fixture.GROUP);
    }
  }

  @Test
  void fenceHaltsOtherGroupsWithItsReason() throws Exception {
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = open(network)) {
      HostDirectory directory = host.directory(mountPoint, Fixture.SMALL, FACTORY);
      GroupId other = GroupId.of("other");
      BentMachine machine = new BentMachine();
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
              .place(Fixture.GROUP)
              .bootstrap(
                  Fixture.CLUSTER,
                  Fixture.GROUP,
                  Fixture.NODE,
                  Fixture.INITIAL,
                  new SplittableRandom(1))) {
        copy.fence("restored copy");
      }

      assertThat(haltReason).succeedsWithin(Duration.ofSeconds(30)).isEqualTo("restored copy");
    }
  }

  private static RaftHost open(LoopbackNetwork network) throws RaftException {
    return RaftHost.builder()
        .cluster(Fixture.CLUSTER)
        .node(Fixture.NODE)
        .transport(network.transport("local:1"))
        .open();
  }
}
