package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.ReadMode;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests how a group reacts to queries and listeners that are slow or block.
class SlowUserCodeTest {

  @TempDir Path directory;
  private final Semaphore release = new Semaphore(0);

  private void blockInUserCode() {
    release.acquireUninterruptibly();
  }

  private ThreeNodeFixture open() throws RaftException {
    ThreeNodeFixture three =
        ThreeNodeFixture.withElections(
            directory, ThreeNodeFixture::defaultEnvironment, (_, _) -> {});
    three.commit("first");
    for (NodeId id : ThreeNodeFixture.IDS) {
      await().until(() -> three.events(id).contains("serves"));
    }
    return three;
  }

  @Test
  void leaderGivesWayWhenItsQueriesCannotKeepUp() throws Exception {
    try (ThreeNodeFixture three = open();
        LogCapture log = new LogCapture()) {
      for (NodeId id : ThreeNodeFixture.IDS) {
        three
            .machine(id)
            .setHook("query slow", () -> LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10)));
      }
      AtomicInteger outstanding = new AtomicInteger();
      await()
          .until(() -> {
            NodeId slow = three.leader();
            for (int i = outstanding.get(); i < 100; i++) {
              outstanding.incrementAndGet();
              var _ =
                  three
                      .node(slow)
                      .read("slow", ReadMode.linearizable())
                      .whenComplete((_, _) -> outstanding.decrementAndGet());
            }
            return !log.lines("state machine is not keeping up").isEmpty();
          });
      ThreeNodeFixture.IDS.forEach(id -> three.machine(id).removeHook("query slow"));
    }
  }

  @Test
  void idleFollowerIsUnhealthyWhileAQueryBlocks() throws Exception {
    try (ThreeNodeFixture three = open()) {
      NodeId follower = three.follower();
      List<String> events = three.events(follower);
      three.machine(follower).setHook("query block", this::blockInUserCode);
      events.clear();
      var answer = three.node(follower).read("block", ReadMode.anyMember());
      try {
        await().until(() -> events.contains("does not serve"));
      } finally {
        release.release();
      }
      await().until(() -> answer.isDone() && events.contains("serves"));
    }
  }

  @Test
  @Tag("slow")
  void blockedListenerAndQueryAreLoggedWithTheirStacks() throws Exception {
    AtomicBoolean hasBlocked = new AtomicBoolean();
    try (LogCapture log = new LogCapture();
        ThreeNodeFixture three =
            ThreeNodeFixture.withElections(
                directory,
                ThreeNodeFixture::defaultEnvironment,
                (_, event) -> {
                  if (event.equals("gained") && !hasBlocked.getAndSet(true)) {
                    blockInUserCode();
                  }
                })) {
      try {
        three.commit("first");
        three.machine(three.leader()).setHook("query block", this::blockInUserCode);
        var _ = three.node(three.leader()).read("block", ReadMode.linearizable());
        assertThat(log.awaitLine("a RaftListener has been blocked")).startsWith("WARN");
        assertThat(log.awaitLine("the state machine has been blocked")).startsWith("WARN");
        assertThat(log.events)
            .filteredOn(event -> event.getFormattedMessage().contains("has been blocked"))
            .map(event -> ThrowableProxyUtil.asString(event.getThrowableProxy()))
            .allMatch(stack -> stack.contains("blockInUserCode"));
      } finally {
        release.release(2);
      }
    }
  }
}
