package io.bowline.raft.runtime;

import static io.bowline.raft.runtime.ManualEnvironment.MILLI;
import static io.bowline.raft.runtime.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.StartPair;
import io.bowline.raft.runtime.NodeEnvironment.Stage;
import io.bowline.raft.storage.directory.Fixture;
import io.bowline.raft.transport.DirectoryState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** An operator's wish goes on step by step, waits where that may help, and ends once. */
class MemberDeskTest {
  private static final Peer NEW = Fixture.OTHER;
  private static final MemberDesk.Step ADD =
      now -> List.of(new MemberChange.AddLearner(NEW, "n2:1", 1));
  private static final MemberDesk.Step TOO_EARLY = now -> null;

  private final ManualEnvironment world = new ManualEnvironment();
  private final ManualNode node = ManualNode.leading(world);
  private final MemberDesk desk = node.runtime.members();
  private final List<MembershipOutcome> heard = new ArrayList<>();

  MemberDeskTest() throws StorageException {}

  private void wish(MemberDesk.Step... steps) {
    desk.fulfil(List.of(steps), false, world.nanoTime() + SECOND, heard::add);
  }

  private void isRefused(Reason reason) {
    assertThat(heard)
        .singleElement()
        .isInstanceOfSatisfying(Refused.class, no -> assertThat(no.reason()).isEqualTo(reason));
    heard.clear();
  }

  @Test
  void stepsFollowOneAnotherWithoutAPause() {
    wish(ADD, now -> List.of(new MemberChange.Move(NEW, "n2:2")));
    world.run();

    assertThat(heard).containsExactly(new Done(3, node.runtime.membership()));
    assertThat(node.dialled).isEqualTo(Map.of(NEW.id(), List.of("n2:2")));
    assertThat(node.told).endsWith("members 2", "members 2");
  }

  @Test
  void aSecondWishWaitsForTheFirstOne() {
    wish(ADD);
    wish(now -> List.of(new MemberChange.Remove(NEW)));
    world.pass(49 * MILLI);
    assertThat(heard).hasSize(1);

    world.pass(MILLI);

    assertThat(heard).hasSize(2).hasOnlyElementsOfType(Done.class);
    assertThat(node.dialled).isEmpty();
  }

  @Test
  void aLearnerThatNeverAnswersIsWaitedForUntilTheDeadline() {
    wish(ADD, now -> List.of(new MemberChange.Promote(NEW)));
    world.pass(SECOND - 1);
    assertThat(heard).isEmpty();

    world.pass(1);

    assertThat(heard.toString()).contains("n2 does not have what the leader has");
    isRefused(Reason.NOT_CAUGHT_UP);
  }

  @Test
  void aRefusalThatTimeDoesNotMendIsToldAtOnce() {
    wish(now -> List.of(new MemberChange.Promote(NEW)));
    world.run();

    isRefused(Reason.UNKNOWN_MEMBER);
  }

  @Test
  void anInvitedNodeIsDialledUntilTheLastWishHasEnded() {
    wish(TOO_EARLY);
    desk.invite(NEW.id(), "n2:1");
    world.pass(SECOND / 2);
    wish(TOO_EARLY);
    world.pass(SECOND / 2);
    isRefused(Reason.NOT_CAUGHT_UP);
    assertThat(node.dialled).containsOnlyKeys(NEW.id());

    world.pass(SECOND / 2);

    assertThat(node.dialled).isEmpty();
  }

  @Test
  void theEndOfTheNodeEndsEachWish() {
    world.immediate.add(Stage.CALLBACK);
    wish(TOO_EARLY);
    desk.invite(NEW.id(), "n2:1");
    world.run();
    wish(ADD); // not begun yet

    CompletableFuture<?> unused = node.runtime.close();
    world.run();

    assertThat(world.timers()).isZero();
    assertThat(heard.remove(0)).isInstanceOf(MembershipOutcome.Unknown.class);
    isRefused(Reason.NOT_SERVED);
    wish(ADD);
    isRefused(Reason.NOT_SERVED);
  }

  @Test
  void aNodeThatIsNotFoundedRefuses() throws StorageException {
    ManualNode fresh = new ManualNode(new ManualEnvironment());

    fresh
        .runtime
        .members()
        .fulfil(List.of(ADD), false, fresh.world.nanoTime() + SECOND, heard::add);
    fresh.world.run();

    isRefused(Reason.NOT_SERVED);
  }

  @Test
  void aLeaderThatHasCommittedNothingYetIsWaitedFor() throws StorageException {
    node.close();
    ManualNode again = new ManualNode(world);
    world.standing.add(Stage.LOG);
    again.runtime.start();
    world.pass(MILLI);
    world.waiting(Stage.LOG).remove().run(); // its ballot
    again.runtime.members().fulfil(List.of(ADD), false, world.nanoTime() + SECOND, heard::add);
    world.pass(100 * MILLI);

    world.standing.clear();
    world.pass(100 * MILLI);

    assertThat(heard).singleElement().isInstanceOf(Done.class);
  }

  @Test
  void ofTooManyThatWaitToBeAddedTheOldestIsForgotten() {
    DirectoryState joining =
        new DirectoryState(NEW.incarnation(), new StartPair(1, 1), Founding.JOINING, 0, 1, "x:1");
    for (int i = 0; i <= JoiningDirectories.MOST; i++) {
      desk.joins(NodeId.of("x" + i), joining);
    }
    desk.joins(NodeId.of("x2"), null);

    assertThat(desk.joining(NodeId.of("x0"))).isNull();
    assertThat(desk.joining(NodeId.of("x1"))).isEqualTo(joining);
    assertThat(desk.joining(NodeId.of("x2"))).isNull();
  }
}
