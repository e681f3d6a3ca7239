package io.bowline.raft;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.runtime.exec.PauseSkippingEnvironment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that interrupts set by user code never close the log. Java closes a file channel for all
/// threads when an interrupted thread uses it. The entry cache is disabled, so every entry is read
/// from the files.
class InterruptedThreadsTest {
  private static void interrupt() {
    Thread.currentThread().interrupt();
  }

  private static void addInterruptHooks(StateMachineWithHooks machine) {
    machine.setHook("apply x", InterruptedThreadsTest::interrupt);
    machine.setHook("query y", InterruptedThreadsTest::interrupt);
    machine.setHook("commands.decode", InterruptedThreadsTest::interrupt);
  }

  @Test
  void interruptsFromUserCodeDoNotCloseTheLog(@TempDir Path directory) throws Exception {
    try (ThreeNodeFixture three =
        ThreeNodeFixture.withStableLeader(
            directory,
            id -> new PauseSkippingEnvironment(id.value(), Runnable::run, new FileDisk()))) {
      ThreeNodeFixture.IDS.forEach(id -> addInterruptHooks(three.machine(id)));
      NodeId restarted = three.follower();
      RaftNode<String, Long> leader = three.node(three.leader());
      List<CompletableFuture<?>> calls = new ArrayList<>();

      for (int i = 0; i < 100; i++) {
        calls.add(leader.propose("x").thenRun(InterruptedThreadsTest::interrupt));
        calls.add(leader.read("y").thenRun(InterruptedThreadsTest::interrupt));
      }
      for (CompletableFuture<?> call : calls) {
        call.orTimeout(60, SECONDS).join();
      }
      Thread.interrupted();
      three.close(restarted);
      StateMachineWithHooks machine = new StateMachineWithHooks();
      addInterruptHooks(machine);
      three.open(restarted, machine);
      three.commit("x");
      interrupt(); // the caller's own thread is interrupted too
      CompletableFuture<Outcome<Long>> call = three.node(three.leader()).propose("x");
      Thread.interrupted();

      assertThat(call.orTimeout(60, SECONDS).join()).isInstanceOf(Outcome.Committed.class);
      three.assertConverged();
    }
  }

  @Test
  void closeOnAnInterruptedThreadWaitsAndKeepsTheFlag(@TempDir Path directory) throws Exception {
    try (ThreeNodeFixture three = ThreeNodeFixture.withStableLeader(directory)) {
      three.commit("x");
      NodeId leader = three.leader();

      interrupt();
      three.close(leader);

      assertThat(Thread.interrupted()).isTrue();
      assertThat(three.node(leader).unclosed()).isEmpty();
    }
  }

  @Test
  void interruptDuringTheLeadershipTransferStillClosesTheLog(@TempDir Path directory)
      throws Exception {
    try (ThreeNodeFixture three = ThreeNodeFixture.withStableLeader(directory)) {
      three.commit("x");
      NodeId leader = three.leader();
      // Without followers, only a timer can end the transfer.
      three.network.isolate(leader);

      Thread closer = new Thread(() -> three.close(leader));
      closer.start();
      while (closer.isAlive()) {
        closer.interrupt();
        closer.join(1);
      }

      Polling.await().until(() -> three.node(leader).unclosed().isEmpty());
    }
  }
}
