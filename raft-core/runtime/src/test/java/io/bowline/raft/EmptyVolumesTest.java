package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that `bootstrapOrResume` forms a group only on request.
class EmptyVolumesTest {
  private static final String REMEDY = "run 'bowline admin bootstrap'";

  @TempDir Path root;
  @AutoClose private final LogCapture log = new LogCapture();
  @AutoClose private RestartableClusterFixture members;

  @BeforeEach
  void setUp() {
    members = new RestartableClusterFixture(root);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void emptyReplicasWaitForARequestAndStoredOnesDoNot(int voters) throws RaftException {
    startAll(voters, "volume");
    assertWaiting();
    assertThat(log.awaitLine(REMEDY)).contains("check that the volumes are mounted");
    assertThat(members.node("n1").admin().bootstrap().join())
        .isInstanceOf(MembershipOutcome.Done.class);
    members.commit("kept");

    startAll(voters, "mount-point");
    assertWaiting();
    startAll(voters, "mount-point");
    assertWaiting();

    startAll(voters, "volume");
    await().until(() -> members.applied("n1").equals(List.of("kept")));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void waitingReplicaKeepsWaitingAfterResume(int voters) throws RaftException {
    startAll(voters, "mount-point");
    members.closeAll();

    for (int i = 1; i <= voters; i++) {
      members.open("n" + i, "mount-point" + i, GroupBuilder::resume);
    }

    assertWaiting();
    assertThat(members.node("n1").admin().bootstrap().join())
        .isInstanceOf(MembershipOutcome.Done.class);
  }

  @Test
  void requestOnAnotherMemberNamesTheFirst() throws RaftException {
    startAll(3, "volume");

    assertThat(members.node("n2").admin().bootstrap().join())
        .isInstanceOfSatisfying(
            Refused.class, refused -> assertThat(refused.reason()).isEqualTo(Reason.NOT_LEADER))
        .asString()
        .contains("n1");
    assertWaiting();
  }

  private void startAll(int voters, String volume) throws RaftException {
    Membership all = RestartableClusterFixture.INITIAL_MEMBERS;
    Membership initial = new Membership(all.members().subList(0, voters), all.settings());
    members.closeAll();
    for (int i = 1; i <= voters; i++) {
      members.open("n" + i, volume + i, group -> group.bootstrapOrResume(initial));
    }
  }

  /// Only n1 can create the bootstrap record, and it could once it has met the others.
  private void assertWaiting() {
    FoundingStatus status =
        await()
            .until(
                members.node("n1").runtime()::bootstrapStatus,
                now ->
                    now.others().stream()
                        .allMatch(peer -> peer.seen() != FoundingStatus.Seen.NOT_MET));
    assertThat(status.state()).isEqualTo(Founding.State.FRESH);
    assertThat(status.text()).contains(REMEDY);
  }
}
