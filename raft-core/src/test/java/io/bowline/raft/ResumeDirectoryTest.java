package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.storage.directory.Fixture;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A restart must not mistake an unmounted disk for a host without groups. */
class ResumeDirectoryTest {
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

  private static RaftHost open(LoopbackNetwork network) throws RaftException {
    return RaftHost.builder()
        .cluster(Fixture.CLUSTER)
        .node(Fixture.NODE)
        .transport(network.transport("local:1"))
        .open();
  }
}
