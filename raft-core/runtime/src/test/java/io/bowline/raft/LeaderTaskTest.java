package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.core.Input;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LeaderTaskTest {
  private final ManualGroup group = new ManualGroup();
  private final ManualEnvironment environment = group.environment;
  private final List<String> events = new CopyOnWriteArrayList<>();
  private final List<Leadership<String, Long>> leaderships = new ArrayList<>();

  LeaderTaskTest() throws RaftException {}

  @AfterEach
  void close() {
    group.close();
  }

  private AutoCloseable record(Leadership<String, Long> lead) {
    leaderships.add(lead);
    events.add("start " + lead.fencingToken());
    return () -> events.add("close " + lead.fencingToken() + (lead.isActive() ? " too soon" : ""));
  }

  private RaftNode<String, Long> open(LeaderTask<String, Long> task) throws RaftException {
    return group.open(group.builder(new CountingMachine()).whileLeader(task), true);
  }

  private static List<String> failures(RaftNode<?, ?> node) {
    return node.runtime().guard().failures().current().stream()
        .map(failure -> failure.name() + ": " + failure.lastError())
        .toList();
  }

  /// Makes the sole voter step down, after which it wins the next term.
  private static void depose(RaftNode<?, ?> node) {
    node.runtime().post(new Input.StateLost(true, 0));
    node.runtime().post(new Input.StateLost(false, 0));
  }

  @Test
  void startsOnlyAfterTheStateIsUpToDateAndIsClosedWithTheNode() throws Exception {
    environment.paused.add(Stage.APPLY);
    RaftNode<String, Long> node = open(this::record);
    assertThat(events).isEmpty();
    assertThat(node.isLeader()).as("elected, but nothing is applied").isFalse();

    environment.paused.clear();
    environment.run();
    assertThat(node.isLeader()).isTrue();
    assertThat(leaderships).singleElement().matches(Leadership::isActive);

    group.closeNode(node);
    assertThat(events).containsExactly("start 1", "close 1");
  }

  @Test
  void followsTheLeadershipWhileTheCallbackExecutorIsBusy() throws Exception {
    RaftNode<String, Long> node = open(this::record);
    environment.paused.add(Stage.CALLBACK);

    depose(node);
    environment.advance(3 * SECOND);

    assertThat(events).containsExactly("start 1", "close 1", "start 2");
  }

  @Test
  void runThatReportsAFailureIsClosedAndStartsAgainInTheSameTerm() throws Exception {
    RaftNode<String, Long> node = open(this::record);

    leaderships.getFirst().fail(new IOException("no broker"));
    environment.run();
    assertThat(events).containsExactly("start 1", "close 1");
    assertThat(failures(node)).singleElement().asString().contains("IOException");

    environment.advance(SECOND);
    leaderships.getFirst().fail(new IOException("a late report of the ended run"));
    environment.run();
    assertThat(events).containsExactly("start 1", "close 1", "start 1");
    assertThat(leaderships).map(Leadership::isActive).containsExactly(false, true);
    assertThat(failures(node)).isEmpty();
  }

  @Test
  void isClosedWhenTheNodeHalts() throws Exception {
    RaftNode<String, Long> node = open(this::record);

    node.runtime().guard().reportException("a test", new OutOfMemoryError("injected"));
    environment.run();

    assertThat(events).containsExactly("start 1", "close 1");
  }

  @Test
  void proposalOfAnEarlierTermIsRefusedAlthoughTheNodeLeadsAgain() throws Exception {
    RaftNode<String, Long> node = open(this::record);
    depose(node);
    environment.advance(3 * SECOND);
    assertThat(events).containsExactly("start 1", "close 1", "start 2");

    var stale = leaderships.get(0).propose("a");
    var current = leaderships.get(1).propose("b");
    environment.run();

    assertThat(stale.join())
        .isInstanceOfSatisfying(
            Outcome.NotCommitted.class,
            refused -> assertThat(refused.refusal()).isInstanceOf(Refusal.NotLeader.class));
    assertThat(current.join()).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  @SuppressWarnings("NullAway")
  void failedStartIsRetriedAndFailedCloseIsLogged() throws Exception {
    AtomicInteger starts = new AtomicInteger();
    RaftNode<String, Long> node =
        open(_ ->
            switch (starts.incrementAndGet()) {
              case 1 -> throw new IOException("no broker");
              case 2 -> null;
              default ->
                  () -> {
                    throw new IOException("lost broker");
                  };
            });
    assertThat(starts).hasValue(1);
    assertThat(failures(node))
        .containsExactly("leader_task #1: java.io.IOException (see the server's log)");

    environment.advance(5 * SECOND);
    assertThat(failures(node)).isEmpty();
    group.closeNode(node);

    assertThat(starts).hasValue(3);
    assertThat(String.join("\n", group.warnings)).contains("no broker", "lost broker");
  }

  @Test
  void failedStartIsForgottenWithTheLeadership() throws Exception {
    RaftNode<String, Long> node =
        open(_ -> {
          throw new IOException("no broker");
        });
    assertThat(failures(node)).hasSize(1);

    node.runtime().post(new Input.StateLost(true, 0));
    environment.run();

    assertThat(failures(node)).isEmpty();
  }

  @Test
  void threadThatIgnoresInterruptsIsReportedAndDelaysItsNextRunAndTheClose() throws Exception {
    CompletableFuture<String> release = new CompletableFuture<>();
    CompletableFuture<Thread> first = new CompletableFuture<>();
    LeaderTask<String, Long> stubborn =
        LeaderTask.onThread(
            "stubborn",
            _ -> {
              first.complete(Thread.currentThread());
              events.add(release.join());
            });
    AtomicInteger starts = new AtomicInteger();
    RaftNode<String, Long> node =
        open(lead -> {
          starts.incrementAndGet();
          return stubborn.start(lead);
        });
    Thread thread = first.join();

    depose(node);
    environment.advance(15 * SECOND);
    assertThat(node.runtime().leads(2)).isTrue();
    assertThat(starts).hasValue(1);
    assertThat(group.warnings)
        .anyMatch(line -> line.contains("'stubborn' has ignored its interrupt"));
    assertThat(failures(node)).containsExactly("leader_task #1: stubborn ignores its interrupt");

    var closed = node.closeAsync();
    environment.advance(SECOND);
    assertThat(closed).isNotDone();
    assertThat(node.unclosed().orElseThrow()).contains("a leader task has not ended");

    release.complete("released");
    thread.join(); // the environment is not thread-safe
    group.closeNode(node);
    assertThat(events).containsExactly("released");
  }

  @Test
  void failedThreadIsRestartedAndCloseWaitsForItsExit(@TempDir Path directory) throws Exception {
    LeaderTask.Body<String, Long> body =
        _ -> {
          events.add(Thread.currentThread().getName());
          if (events.size() == 1) {
            throw new IOException("no broker");
          }
          try {
            new CountDownLatch(1).await();
          } finally {
            events.add("interrupted");
          }
        };
    try (OneNodeGroups groups = new OneNodeGroups(directory)) {
      RaftNode<String, Long> node =
          groups
              .group(groups.host(_ -> {}), "g", new CountingMachine())
              .whileLeader(LeaderTask.onThread("publisher", body))
              .bootstrap(OneNodeGroups.SINGLE_MEMBER);
      await().until(() -> events.size() == 2);
      assertThat(failures(node))
          .containsExactly("leader_task publisher: java.io.IOException (see the server's log)");

      assertThat(node.close(Duration.ofSeconds(20))).isTrue();
      assertThat(failures(node)).isEmpty();

      assertThat(events).containsExactly("publisher", "publisher", "interrupted");
    }
  }
}
