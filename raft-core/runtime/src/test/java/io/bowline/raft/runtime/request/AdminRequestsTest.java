package io.bowline.raft.runtime.request;

import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.core.Input;
import io.bowline.raft.core.ReplicaInfo;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.CatchUp;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.Peer;
import io.bowline.raft.runtime.ManuallySteppedNode;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.storage.directory.StorageFixture;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/// Tests that a membership change reaches the core, reports its progress and completes exactly
/// once.
class AdminRequestsTest {
  private static final Peer NEW = StorageFixture.OTHER;
  private static final MemberChange ADD = new MemberChange.AddVoter(NEW.id(), "n2:1");

  private final ManualEnvironment environment = new ManualEnvironment();
  private final ManuallySteppedNode node = ManuallySteppedNode.startLeader(environment);
  private final AdminRequests requests = node.runtime.adminRequests();
  private final List<MembershipOutcome> outcomes = new ArrayList<>();

  private final List<CatchUp> progress = new ArrayList<>();

  AdminRequestsTest() throws StorageException {}

  private void submitChange(AdminRequests at, MemberChange change) {
    at.changeMembers(
        new AdminRequests.MembershipRequest(
            List.of(change), OptionalLong.empty(), false, SECOND, 1 << 20, progress::add, false),
        outcomes::add);
  }

  private void identifyNewPeer() {
    node.runtime.post(
        new Input.ReplicaIdentified(
            NEW.id(), new ReplicaInfo(NEW.incarnation(), Membership.FEATURE_LEVEL, 1)));
  }

  private void assertRefused(Reason reason) {
    assertThat(outcomes)
        .singleElement()
        .isInstanceOfSatisfying(Refused.class, no -> assertThat(no.reason()).isEqualTo(reason));
    outcomes.clear();
  }

  @Test
  void changeWithoutAnExpectedIndexIsBasedOnTheLatestMembership() {
    identifyNewPeer();
    submitChange(requests, new MemberChange.AddLearner(NEW.id(), "n2:1"));
    environment.run();
    submitChange(requests, new MemberChange.Move(NEW.id(), "n2:2"));
    environment.run();

    assertThat(outcomes).hasSize(2).endsWith(new Done(3, node.runtime.membership()));
    assertThat(node.dialled).isEqualTo(Map.of(NEW.id(), List.of("n2:2")));
  }

  @Test
  void reportsProgressOfUnresponsiveLearnerUntilDeadline() {
    identifyNewPeer();
    submitChange(requests, ADD);
    environment.advance(SECOND - 1);
    assertThat(outcomes).isEmpty();

    environment.advance(100 * MILLI);

    assertRefused(Reason.NOT_CAUGHT_UP);
    assertThat(progress).hasSizeBetween(9, 10).extracting(CatchUp::id).containsOnly(NEW.id());
  }

  @Test
  void dialsNewNodeUntilChangeIsCancelled() {
    submitChange(requests, ADD);
    environment.run();
    assertThat(node.dialled).containsOnlyKeys(NEW.id());

    requests.cancelChange();
    environment.run();

    assertRefused(Reason.CANCELLED);
    assertThat(node.dialled).isEmpty();
  }

  @Test
  void closeCompletesAllMembershipChanges() {
    environment.immediate.add(Stage.CALLBACK);
    submitChange(requests, ADD);
    environment.run();

    submitChange(requests, ADD); // still queued when the node closes
    var _ = node.runtime.close(0);
    environment.run();

    assertThat(environment.timers()).isZero();
    assertThat(outcomes.removeFirst()).isInstanceOf(MembershipOutcome.Unknown.class);
    assertRefused(Reason.NOT_SERVED);
    submitChange(requests, ADD);
    assertRefused(Reason.NOT_SERVED);
  }

  @Test
  void refusesChangeBeforeBootstrap() throws StorageException {
    ManuallySteppedNode fresh = new ManuallySteppedNode(new ManualEnvironment());

    submitChange(fresh.runtime.adminRequests(), ADD);
    fresh.environment.run();

    assertRefused(Reason.NOT_SERVED);
  }

  @Test
  void removedNodeReportsItsRemovalOnceThenRefusesRequestsAndDisconnects() {
    identifyNewPeer();
    submitChange(requests, new MemberChange.AddLearner(NEW.id(), "n2:1"));
    environment.run();
    node.events.clear();

    node.reportRemoval(7);
    node.reportRemoval(7);
    environment.run();
    node.propose(1);
    assertThat(node.dialled).as("connections stay open for messages in flight").isNotEmpty();
    environment.advance(5 * SECOND);

    assertThat(node.events)
        .containsExactly("removed 7", "FOLLOWER 1", "health false", "serving false");
    assertThat(node.outcomes).singleElement().asString().contains("NotServed", "index 7");
    assertThat(node.runtime.removedAt()).hasValue(7);
    assertThat(node.dialled).isEmpty();
  }

  @Test
  void requestsOverTheLimitAreRefusedUntilEarlierOnesComplete() {
    MemberChange move = new MemberChange.Move(NEW.id(), "n2:2");
    for (int i = 0; i <= AdminRequests.MAX_OUTSTANDING; i++) {
      submitChange(requests, move);
    }
    assertRefused(Reason.NOT_SERVED);

    environment.run();
    submitChange(requests, move);
    assertThat(outcomes).as("the last request is queued").hasSize(AdminRequests.MAX_OUTSTANDING);
  }

  @Test
  void consecutiveCancellationsAreQueuedOnce() {
    List<AdminRequests.Request> queue = new ArrayList<>();
    AdminRequests queueing = new AdminRequests(node.setup.environment(), queue::add, Map::of);
    queueing.cancelChange();
    queueing.cancelChange();
    assertThat(queue).hasSize(1);

    submitChange(queueing, ADD);
    queueing.cancelChange();
    assertThat(queue).hasSize(3);
  }
}
