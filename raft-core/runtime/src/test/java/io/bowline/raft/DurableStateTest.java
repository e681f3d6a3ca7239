package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static io.bowline.raft.SingleNodeFixture.committed;
import static io.bowline.raft.SingleNodeFixture.outcome;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a state machine in an embedded database never skips or repeats an entry after a
/// crash.
@Timeout(120)
class DurableStateTest {
  private static final NodeId SELF = NodeId.of("n1");
  private static final String STATE = "state.mv";

  @TempDir private Path root;
  private final LoopbackNetwork network = new LoopbackNetwork();
  private final List<AutoCloseable> opened = new ArrayList<>();

  /// A node and its database, both in one directory.
  private record RunningNode(
      RaftHost host, DatabaseBackedStateMachine machine, RaftNode<String, Long> node) {
    void close() {
      host.close();
      machine.close();
    }
  }

  /// Optional methods were added to the interface after applications had implemented it.
  @Test
  void interfaceDoesNotClaimTheUsualNamesOfAnApplicationsOwnMethods() {
    assertThat(DurableState.class.getMethods())
        .extracting(Method::getName)
        .doesNotContain("recreate", "reset", "clear", "reopen", "metrics");
  }

  private RunningNode open(Path directory, boolean isNew, Runnable crashPoint) throws Exception {
    RunningNode served = openWithoutWaiting(directory, isNew, crashPoint);
    OneNodeGroups.commit(served::node, "begins");
    return served;
  }

  private RunningNode openWithoutWaiting(Path directory, boolean isNew, Runnable crashPoint)
      throws Exception {
    Files.createDirectories(directory);
    DatabaseBackedStateMachine machine =
        new DatabaseBackedStateMachine(directory.resolve(STATE), crashPoint);
    opened.add(machine);
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(SELF)
            .transport(network.transport("local:1"))
            .open();
    opened.add(host);
    GroupBuilder<String, Long> group =
        host.group(GroupId.of("g"), machine)
            .commands(Codec.utf8())
            .replies(Codec.int64())
            .config(SingleNodeFixture.config().build())
            .directory(directory.resolve("n1"))
            .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10))
            .snapshots(SnapshotConfig.defaults().withEveryLogBytes(20_000));
    RaftNode<String, Long> node =
        isNew ? group.bootstrap(Membership.of(Member.voter(SELF, "local:1"))) : group.resume();
    return new RunningNode(host, machine, node);
  }

  @AfterEach
  void close() throws Exception {
    for (int i = opened.size() - 1; i >= 0; i--) {
      opened.get(i).close();
    }
    network.close();
  }

  /// Copies the files as they are now, which simulates killing the process.
  private Path copy(Path directory, String name) {
    Path to = root.resolve(name);
    // Copy the database before the Raft log, so that the copied database never contains an entry
    // that the copied log lacks.
    copyTree(directory.resolve(STATE), to.resolve(STATE));
    copyTree(directory.resolve("n1"), to.resolve("n1"));
    return to;
  }

  private static void copyTree(Path from, Path to) {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Path target = to.resolve(from.relativize(file).toString());
        if (Files.isDirectory(file)) {
          Files.createDirectories(target);
        } else if (!file.endsWith("LOCK") && !file.endsWith("owner")) {
          Files.createDirectories(to.getParent());
          Files.copy(file, target);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void restartResumesAfterTheLastStoredEntry() throws Exception {
    Path directory = root.resolve("a");
    RunningNode first = open(directory, true, () -> {});
    for (int i = 0; i < 50; i++) {
      committed(first.node().propose("x" + i));
    }
    long sum = first.machine().sum();
    first.close();

    RunningNode second = open(directory, false, () -> {});

    assertThat(second.machine().applied).isEqualTo(1);
    assertThat(committed(second.node().read("count"))).isEqualTo(52);
    assertThat(second.machine().sum()).isEqualTo(sum * 31 + "begins".hashCode());
  }

  @Test
  void crashAtAnyStepAppliesEachEntryExactlyOnce() throws Exception {
    Path directory = root.resolve("a");
    List<Path> copies = new ArrayList<>();
    List<Integer> acknowledged = new ArrayList<>();
    int[] acknowledgedCount = new int[1];
    RunningNode first =
        open(
            directory,
            true,
            () -> {
              copies.add(copy(directory, "copy" + copies.size()));
              acknowledged.add(acknowledgedCount[0]);
            });
    for (int i = 0; i < 12; i++) {
      acknowledgedCount[0] = Math.toIntExact(committed(first.node().propose("x" + i)));
    }
    first.close();

    List<String> commands = new ArrayList<>(List.of("begins"));
    IntStream.range(0, 12).forEach(i -> commands.add("x" + i));
    assertThat(copies).hasSizeGreaterThan(20);
    for (int i = 1; i < copies.size(); i++) {
      RunningNode again = open(copies.get(i), false, () -> {});
      int count = Math.toIntExact(committed(again.node().read("count")));
      assertThat(count - 1).isBetween(acknowledged.get(i), commands.size());
      List<String> all = new ArrayList<>(commands.subList(0, count - 1));
      all.add("begins");
      assertThat(again.machine().sum()).isEqualTo(DatabaseBackedStateMachine.sum(all));
      again.close();
    }
  }

  @Test
  void interruptedRestoreIsRepeatedAtStartup() throws Exception {
    Path directory = root.resolve("a");
    RunningNode first = open(directory, true, () -> {});
    for (int i = 0; i < 100; i++) {
      committed(first.node().propose("x".repeat(1_000) + i));
    }
    // Retry, because an automatic snapshot may still be in progress.
    await().until(() -> first.node().snapshot().join() instanceof SnapshotOutcome.Taken);
    long sum = first.machine().sum();
    first.close();
    // Delete the database, so that the node must restore it from the newest snapshot.
    Files.delete(directory.resolve(STATE));

    List<Path> copies = new ArrayList<>();
    RunningNode second =
        open(directory, false, () -> copies.add(copy(directory, "copy" + copies.size())));
    assertThat(second.machine().restored).isEqualTo(1);
    second.close();

    for (Path copy : copies.subList(0, 6)) {
      RunningNode again = open(copy, false, () -> {});
      assertThat(committed(again.node().read("count"))).isBetween(102L, 103L);
      assertThat(again.machine().sum())
          .isIn(
              sum * 31 + "begins".hashCode(),
              (sum * 31 + "begins".hashCode()) * 31 + "begins".hashCode());
      again.close();
    }
  }

  /// Simulates a crash halfway through restoring a snapshot, and then deletes all snapshots. The
  /// node still has its whole log but must apply none of it, because the half-restored state
  /// corresponds to no log index.
  @Test
  void noEntryIsAppliedToPartlyRestoredState() throws Exception {
    Path directory = root.resolve("a");
    RunningNode first = open(directory, true, () -> {});
    await().until(() -> first.node().snapshot().join() instanceof SnapshotOutcome.Taken);
    first.close();
    Files.delete(directory.resolve(STATE));
    List<Path> copies = new ArrayList<>();
    open(directory, false, () -> copies.add(copy(directory, "copy" + copies.size()))).close();
    // This copy was taken halfway through the restore: it has the command count but not yet the
    // checksum.
    Path torn = copies.get(2);
    try (Stream<Path> snapshots = Files.list(torn.resolve("n1/snapshots"))) {
      for (Path snapshot : snapshots.toList()) {
        Files.delete(snapshot);
      }
    }

    RunningNode again = openWithoutWaiting(torn, false, () -> {});

    // Proposals must keep failing for longer than a healthy node would need to become leader.
    await()
        .during(Duration.ofSeconds(2))
        .untilAsserted(() ->
            assertThat(outcome(again.node().propose("x")))
                .isInstanceOf(Outcome.NotCommitted.class));
    assertThat(again.machine().applied).isZero();
  }

  @Test
  void refusesStateThatDoesNotMatchTheLog() throws Exception {
    Path directory = root.resolve("a");
    RunningNode first = open(directory, true, () -> {});
    Path old = copy(directory, "old");
    committed(first.node().propose("later"));
    first.close();
    Files.copy(
        directory.resolve(STATE),
        old.resolve(STATE),
        java.nio.file.StandardCopyOption.REPLACE_EXISTING);

    assertThatThrownBy(() -> open(old, false, () -> {}))
        .isInstanceOf(RaftException.class)
        .hasMessageContaining("the log ends at")
        .hasMessageContaining("it may be the only copy");
    close();

    Path other = root.resolve("b");
    Files.createDirectories(other);
    Files.copy(directory.resolve(STATE), other.resolve(STATE));
    assertThatThrownBy(() -> open(other, true, () -> {}))
        .isInstanceOf(RaftException.class)
        .hasMessageContaining("holds state with bootstrap ID");
  }
}
