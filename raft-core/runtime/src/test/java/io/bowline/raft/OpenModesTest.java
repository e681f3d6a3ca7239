package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.RaftException.Reason;
import io.bowline.raft.RestartableClusterFixture.OpenMode;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.Founding;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.directory.DirectoryInspector;
import io.bowline.raft.storage.directory.Renewal;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests bootstrap, join and resume on directories that were created in each possible way.
class OpenModesTest {
  private static final OpenMode BOOTSTRAP_OR_RESUME =
      group -> group.bootstrapOrResume(RestartableClusterFixture.INITIAL_MEMBERS);

  @TempDir Path root;
  private RestartableClusterFixture members = new RestartableClusterFixture(Path.of("."));

  @BeforeEach
  void setUp() {
    members = new RestartableClusterFixture(root);
  }

  @AfterEach
  void tearDown() {
    members.close();
  }

  private Identity openAndReadIdentity(OpenMode opening) throws Exception {
    members.open("n1", opening);
    members.close("n1");
    return DirectoryInspector.identityOf(members.directory("n1"));
  }

  private void assertRefused(OpenMode opening, Reason reason, String message) {
    assertThatThrownBy(() -> members.open("n1", opening))
        .hasMessageContaining(message)
        .isInstanceOfSatisfying(RaftException.class, e -> assertThat(e.reason()).isEqualTo(reason));
  }

  @Test
  void resumeRefusesMissingDirectory() {
    assertRefused(RestartableClusterFixture.RESUME, Reason.NO_DIRECTORY, "is not mounted");
  }

  @Test
  void bootstrappedDirectoryCanOnlyBeResumed() throws Exception {
    Identity made = openAndReadIdentity(RestartableClusterFixture.BOOTSTRAP);

    assertRefused(
        RestartableClusterFixture.BOOTSTRAP,
        Reason.MADE_BY_BOOTSTRAP,
        "made by bootstrap, bootstrap not complete");
    assertRefused(GroupBuilder::join, Reason.MADE_BY_BOOTSTRAP, "bowline renew");

    Identity resumed = openAndReadIdentity(BOOTSTRAP_OR_RESUME);
    assertThat(resumed.incarnation()).isEqualTo(made.incarnation());
    assertThat(resumed.startCounter())
        .as("a refused open does not increment the boot counter")
        .isEqualTo(2);
  }

  @Test
  void joinedDirectoryOpensInEveryModeExceptBootstrap() throws Exception {
    Identity made = openAndReadIdentity(GroupBuilder::join);

    assertRefused(
        RestartableClusterFixture.BOOTSTRAP,
        Reason.MADE_BY_JOIN,
        "made by join, waiting to be added");

    openAndReadIdentity(GroupBuilder::join);
    openAndReadIdentity(RestartableClusterFixture.RESUME);
    Identity resumed = openAndReadIdentity(BOOTSTRAP_OR_RESUME);
    assertThat(resumed.incarnation()).isEqualTo(made.incarnation());
    assertThat(resumed.founding()).isEqualTo(Founding.JOINING);
  }

  @Test
  void directoryGivenANewIdentityByRenewOpensLikeOneCreatedByJoin() throws Exception {
    openAndReadIdentity(RestartableClusterFixture.BOOTSTRAP);
    Identity renewed =
        Renewal.renew(new FileDisk(), members.directory("n1"), new SplittableRandom(1)).identity();

    assertRefused(
        RestartableClusterFixture.BOOTSTRAP, Reason.MADE_BY_JOIN, "made by join or renew");

    openAndReadIdentity(BOOTSTRAP_OR_RESUME);
    assertThat(openAndReadIdentity(GroupBuilder::join).incarnation())
        .isEqualTo(renewed.incarnation());
  }
}
