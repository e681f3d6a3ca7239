package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.RaftException.Reason;
import io.bowline.raft.ThreeMembers.Opening;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.Founding;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.directory.Renewal;
import io.bowline.raft.storage.directory.SegmentedStorage;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests bootstrap, join and resume on directories that were created in each possible way. */
class OtherLivesTest {
  private static final Opening EITHER = group -> group.bootstrapOrResume(ThreeMembers.LIST);

  @TempDir Path root;
  private ThreeMembers members = new ThreeMembers(Path.of("."));

  @BeforeEach
  void begin() {
    members = new ThreeMembers(root);
  }

  @AfterEach
  void end() {
    members.close();
  }

  private Identity after(Opening opening) throws Exception {
    members.open("n1", opening);
    members.close("n1");
    return SegmentedStorage.identityOf(members.directory("n1"));
  }

  private void isRefused(Opening opening, Reason reason, String saying) {
    assertThatThrownBy(() -> members.open("n1", opening))
        .hasMessageContaining(saying)
        .isInstanceOfSatisfying(RaftException.class, e -> assertThat(e.reason()).isEqualTo(reason));
  }

  @Test
  void nothingIsNotResumed() {
    isRefused(ThreeMembers.LATER, Reason.NO_DIRECTORY, "is not mounted");
  }

  @Test
  void aFounderIsResumedAndNeitherBootstrappedNorJoined() throws Exception {
    Identity made = after(ThreeMembers.FIRST);

    isRefused(
        ThreeMembers.FIRST, Reason.MADE_BY_BOOTSTRAP, "made by bootstrap, bootstrap not complete");
    isRefused(GroupBuilder::join, Reason.MADE_BY_BOOTSTRAP, "tools renew");

    Identity resumed = after(EITHER);
    assertThat(resumed.incarnation()).isEqualTo(made.incarnation());
    assertThat(resumed.startCounter())
        .as("a refused open does not increment the boot counter")
        .isEqualTo(2);
  }

  @Test
  void whoJoinsIsResumedByAllButBootstrap() throws Exception {
    Identity made = after(GroupBuilder::join);

    isRefused(ThreeMembers.FIRST, Reason.MADE_BY_JOIN, "made by join, waiting to be added");

    after(GroupBuilder::join);
    after(ThreeMembers.LATER);
    Identity resumed = after(EITHER);
    assertThat(resumed.incarnation()).isEqualTo(made.incarnation());
    assertThat(resumed.founding()).isEqualTo(Founding.JOINING);
  }

  @Test
  void soIsAFounderThatWasRenewed() throws Exception {
    after(ThreeMembers.FIRST);
    Identity renewed =
        Renewal.renew(new FileDisk(), members.directory("n1"), new SplittableRandom(1)).identity();

    isRefused(ThreeMembers.FIRST, Reason.MADE_BY_JOIN, "made by join or renew");

    after(EITHER);
    assertThat(after(GroupBuilder::join).incarnation()).isEqualTo(renewed.incarnation());
  }
}
