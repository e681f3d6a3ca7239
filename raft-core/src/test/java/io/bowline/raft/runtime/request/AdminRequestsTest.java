package io.bowline.raft.runtime.request;

import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.core.Input;
import io.bowline.raft.core.ReplicaInfo;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.CatchUp;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.Peer;
import io.bowline.raft.runtime.ManualNode;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.storage.directory.Fixture;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests that a membership change reaches the core, reports its progress and completes exactly once.
 */
class AdminRequestsTest {
  private static final Peer NEW = Fixture.OTHER;
  private static final MemberChange ADD = new MemberChange.AddVoter(NEW.id(), "n2:1");

  private final ManualEnvironment world = new ManualEnvironment();
  private final ManualNode node = ManualNode.leading(world);
  private final AdminRequests requests = node.runtime.adminRequests();
  private final List<MembershipOutcome> heard = new ArrayList<>();

  private final List<CatchUp> progress = new ArrayList<>();

  AdminRequestsTest() throws StorageException {}

  private void wish(AdminRequests at, MemberChange change) {
    at.changeMembers(
        new AdminRequests.MembershipRequest(
            List.of(change), OptionalLong.empty(), false, SECOND, 1 << 20, progress::add),
        heard::add);
  }

  private void meet() {
    node.runtime.mailbox().post(new Input.Met(NEW.id(), new ReplicaInfo(NEW.incarnation(), 1, 1)));
  }

  private void isRefused(Reason reason) {
    assertThat(heard)
        .singleElement()
        .isInstanceOfSatisfying(Refused.class, no -> assertThat(no.reason()).isEqualTo(reason));
    heard.clear();
  }

  @Test
  void aWishWithoutAnIndexGoesByTheMembershipInForce() {
    meet();
    wish(requests, new MemberChange.AddLearner(NEW.id(), "n2:1"));
    world.run();
    wish(requests, new MemberChange.Move(NEW.id(), "n2:2"));
    world.run();

    assertThat(heard).hasSize(2).endsWith(new Done(3, node.runtime.membership()));
    assertThat(node.dialled).isEqualTo(Map.of(NEW.id(), List.of("n2:2")));
  }

  @Test
  void aLearnerThatNeverAnswersIsToldOfUntilTheDeadline() {
    meet();
    wish(requests, ADD);
    world.pass(SECOND - 1);
    assertThat(heard).isEmpty();

    world.pass(100 * MILLI);

    isRefused(Reason.NOT_CAUGHT_UP);
    assertThat(progress).hasSizeBetween(9, 10).extracting(CatchUp::id).containsOnly(NEW.id());
  }

  @Test
  void aNodeIsDialledUntilItsWishIsCancelled() {
    wish(requests, ADD);
    world.run();
    assertThat(node.dialled).containsOnlyKeys(NEW.id());

    requests.cancelChange();
    world.run();

    isRefused(Reason.CANCELLED);
    assertThat(node.dialled).isEmpty();
  }

  @Test
  void theEndOfTheNodeEndsEachWish() {
    world.immediate.add(Stage.CALLBACK);
    wish(requests, ADD);
    world.run();

    wish(requests, ADD); // still queued when the node closes
    CompletableFuture<?> unused = node.runtime.close(0);
    world.run();

    assertThat(world.timers()).isZero();
    assertThat(heard.remove(0)).isInstanceOf(MembershipOutcome.Unknown.class);
    isRefused(Reason.NOT_SERVED);
    wish(requests, ADD);
    isRefused(Reason.NOT_SERVED);
  }

  @Test
  void aNodeThatIsNotFoundedRefuses() throws StorageException {
    ManualNode fresh = new ManualNode(new ManualEnvironment());

    wish(fresh.runtime.adminRequests(), ADD);
    fresh.world.run();

    isRefused(Reason.NOT_SERVED);
  }

  @Test
  void aNodeThatIsToldOfItsRemovalSaysSoOnceServesNobodyAndStopsAsking() {
    meet();
    wish(requests, new MemberChange.AddLearner(NEW.id(), "n2:1"));
    world.run();
    node.told.clear();

    node.runtime.lifecycle().onRemoved(7);
    node.runtime.lifecycle().onRemoved(7);
    world.run();
    node.propose(1);
    assertThat(node.dialled).as("connections stay open for messages in flight").isNotEmpty();
    world.pass(5 * SECOND);

    assertThat(node.told)
        .containsExactly("removed 7", "FOLLOWER 1", "health false", "serving false");
    assertThat(node.outcomes).singleElement().asString().contains("NotServed", "index 7");
    assertThat(node.runtime.removedAt()).hasValue(7);
    assertThat(node.dialled).isEmpty();
  }
}
