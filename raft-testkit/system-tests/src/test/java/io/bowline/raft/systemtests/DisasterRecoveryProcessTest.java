package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.counter.ClientCommands;
import io.bowline.raft.examples.counter.CounterMain;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.fixtures.DisasterSteps;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.storage.directory.DirectoryInspector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Runs the disaster recovery procedure on the survivor after two of three nodes are lost.
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Execution(ExecutionMode.CONCURRENT)
class DisasterRecoveryProcessTest {
  private static final Path DIRECTORY = Path.of("target", "recovered");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private String start = "--first";

  private List<String> command(ProcessCluster cluster, int number) {
    List<String> arguments = new ArrayList<>(List.of("serve", "--child"));
    if (!Files.exists(cluster.data(number))) {
      arguments.add(start);
    }
    for (int i = 0; i < cluster.size(); i++) {
      arguments.add("--nodes=" + cluster.name(i) + "=" + cluster.addresses().get(i));
    }
    arguments.addAll(List.of("--data=" + cluster.data(number), cluster.name(number)));
    return ProcessCluster.java(
        List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dbowline.log=WARN"),
        CounterMain.class.getName(),
        arguments);
  }

  @Test
  void recoveredSurvivorRejectsOldMembersAndAcceptsNewOnes() throws Exception {
    ProcessCluster.wipe(DIRECTORY);
    try (ProcessCluster cluster = new ProcessCluster(DIRECTORY, 3, this::command);
        RaftClient<Command, List<Count>> old = ClientCommands.client(cluster.addresses())) {
      cluster.startAll();
      cluster.awaitLeader(TIMEOUT);
      long index = increment(old, 3).index();
      int survivor = cluster.awaitLeader(TIMEOUT);
      int[] dead = IntStream.range(0, 3).filter(number -> number != survivor).toArray();
      await()
          .atMost(TIMEOUT)
          .until(() ->
              cluster.report(survivor).filter(now -> now.number("durable") >= index).isPresent());

      cluster.process(survivor).pause();
      long attempts = old.stats().attempts();
      CompletableFuture<Outcome<List<Count>>> sent = old.submit(new Command("pears", 1));
      await().atMost(TIMEOUT).until(() -> old.stats().attempts() > attempts);
      cluster.killAll();
      FoundingId bootstrapId = recover(cluster.data(survivor));
      cluster.start(survivor);
      cluster.awaitLeader(TIMEOUT);

      assertThat(sent.join()).isInstanceOf(Outcome.Unknown.class);
      assertThat(old.submitAndWait(new Command("apples", 100)))
          .isInstanceOfSatisfying(
              Outcome.NotCommitted.class,
              no ->
                  assertThat(no.refusal())
                      .isInstanceOfSatisfying(
                          Refusal.OtherFounding.class,
                          other -> assertThat(other.here()).isEqualTo(bootstrapId)));
      assertOldReplicaIsRejected(cluster, dead[0], bootstrapId);
      assertRebuiltGroupToleratesLosingSurvivor(cluster, dead, survivor);
    }
  }

  private static Outcome.Committed<List<Count>> increment(
      RaftClient<Command, List<Count>> client, long added) throws InterruptedException {
    await()
        .atMost(TIMEOUT)
        .until(() -> client.queryAndWait(new Command("apples", 0)) instanceof Outcome.Committed);
    Outcome<List<Count>> outcome = client.submitAndWait(new Command("apples", added));
    if (outcome instanceof Outcome.Committed<List<Count>> done) {
      return done;
    }
    throw new AssertionError(outcome);
  }

  private static FoundingId recover(Path data) throws IOException {
    DisasterSteps.recoverAlone(data, "none", null);
    return Objects.requireNonNull(DirectoryInspector.identityOf(data).founding().id());
  }

  private static String addCommand(ProcessCluster cluster, int number) {
    return "add " + cluster.name(number) + " " + cluster.addresses().get(number);
  }

  private static void assertOldReplicaIsRejected(
      ProcessCluster cluster, int number, FoundingId bootstrapId) throws IOException {
    cluster.start(number);
    await()
        .atMost(TIMEOUT)
        .until(() ->
            Files.readString(cluster.log(number)).contains("has bootstrap ID " + bootstrapId));
    assertThatThrownBy(() ->
            AdminCommandRunner.runOnLeader(
                cluster, addCommand(cluster, number) + " --within=3", TIMEOUT))
        .hasMessageContaining("NOT_REACHED");
    cluster.process(number).kill();
  }

  private void assertRebuiltGroupToleratesLosingSurvivor(
      ProcessCluster cluster, int[] dead, int survivor) throws IOException, InterruptedException {
    start = "--join";
    for (int number : dead) {
      ProcessCluster.wipe(cluster.data(number));
      cluster.start(number);
      AdminCommandRunner.runOnLeader(cluster, addCommand(cluster, number), TIMEOUT);
    }
    cluster.process(survivor).kill();
    cluster.awaitLeader(TIMEOUT);

    try (RaftClient<Command, List<Count>> client = ClientCommands.client(cluster.addresses())) {
      assertThat(increment(client, 1).reply()).containsExactly(new Count("apples", 4));
    }
  }
}
