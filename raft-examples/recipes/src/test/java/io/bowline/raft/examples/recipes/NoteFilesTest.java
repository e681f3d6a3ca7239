package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.SnapshotOutcome;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Runs the code of docs/guide/import.md on real nodes.
@Timeout(120)
class NoteFilesTest {
  @TempDir Path root;
  private final List<NoteFiles> machines = new ArrayList<>();

  @AfterEach
  void closeMachines() throws IOException {
    for (NoteFiles machine : machines) {
      machine.close();
    }
  }

  @Test
  void addedMemberHasOldAndNewNotesAndTheOldSnapshotStays() throws Exception {
    Path old = oldSnapshot();

    try (LoopbackHosts hosts = new LoopbackHosts()) {
      RaftHost n1 = hosts.open("n1");
      NoteFiles.importOnce(old, 900, n1.address(), root.resolve("n1"));
      RaftNode<String, String> first = group(n1).resume();
      LoopbackHosts.awaitLeader(List.of(first));
      String id;
      try (var client = first.openClient()) {
        id = client.submitAndWait("a:1 new").orElseThrow();
      }
      assertThat(first.snapshot().get()).isInstanceOf(SnapshotOutcome.Taken.class);
      RaftHost n2 = hosts.open("n2");
      RaftNode<String, String> second = group(n2).join();
      assertThat(first.admin().add(n2.node(), n2.address()).get())
          .isInstanceOf(MembershipOutcome.Done.class);

      assertThat(Long.parseLong(id)).isGreaterThan(900);
      NoteFiles.awaitState(second);
      assertThat(machines.get(1).query("900")).isEqualTo("old");
      assertThat(machines.get(1).query(id)).isEqualTo("new");
      assertThat(root.resolve("n2-files/live/meta/version")).hasContent("3");
      assertThat(first.read("900").get().orElseThrow()).isEqualTo("old");
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() -> assertThat(root.resolve("n1-files/copies")).isEmptyDirectory());
    }
    assertThat(old.toFile().list()).containsExactlyInAnyOrder("notes-4", "meta");
  }

  @Test
  @Tag("slow")
  void autopilotAddsHostsThatStartedBeforeTheImport() throws Exception {
    Path old = oldSnapshot();
    List<String> addresses = LoopbackHosts.threeFreeAddresses();
    var list = AutopilotConfig.of(String.format("n1=%s,n2=%s,n3=%s", addresses.toArray()));

    try (LoopbackHosts hosts = new LoopbackHosts()) {
      RaftHost n1 = hosts.open("n1", addresses.get(0), RaftHost.builder().autopilot(list));
      RaftHost n2 = hosts.open("n2", addresses.get(1), RaftHost.builder().autopilot(list));
      RaftHost n3 = hosts.open("n3", addresses.get(2), RaftHost.builder().autopilot(list));
      group(n2).open();
      group(n3).open();
      NoteFiles.importOnce(old, 900, n1.address(), root.resolve("n1"));
      RaftNode<String, String> first = group(n1).open();

      Awaitility.await()
          .atMost(Duration.ofSeconds(90))
          .untilAsserted(() ->
              assertThat(first.status().get().membership().members())
                  .hasSize(3)
                  .allMatch(member -> member.role() == Member.Role.VOTER));
      assertThat(root.resolve("n2-files/live/notes-4")).hasContent("900 old");
      assertThat(root.resolve("n3-files/live/notes-4")).hasContent("900 old");
    }
  }

  @Test
  void secondStartLeavesTheFilesOfTheRunningMember() throws Exception {
    machines.add(new NoteFiles(root));
    Path note = Files.writeString(root.resolve("live/1"), "kept");

    assertThatIOException().isThrownBy(() -> new NoteFiles(root));

    assertThat(note).hasContent("kept");
  }

  @Test
  void leaderIsEmptyUntilItsRestoreEndsAndBothWaysWaitForThat() throws Exception {
    NoteFiles notes = new NoteFiles(root.resolve("files"));
    machines.add(notes);
    DelayedRestore delayed = new DelayedRestore(notes, new CountDownLatch(1));
    AtomicBoolean serving = new AtomicBoolean();

    try (LoopbackHosts hosts = new LoopbackHosts()) {
      RaftHost n1 = hosts.open("n1");
      NoteFiles.importOnce(oldSnapshot(), 900, n1.address(), root.resolve("n1"));
      var group = group(n1, delayed);
      NoteFiles.serveWhileLeader(group, serving);
      RaftNode<String, String> node = group.resume();
      FutureTask<String> afterWaiting =
          new FutureTask<>(() -> {
            NoteFiles.awaitState(node);
            return notes.query("900");
          });
      new Thread(afterWaiting).start();
      try {
        Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> node.leader() != null);
        assertThat(notes.query("900")).isEmpty();
        assertThat(serving).isFalse();
        assertThat(afterWaiting).isNotDone();
      } finally {
        delayed.gate().countDown();
      }

      Awaitility.await().atMost(Duration.ofMinutes(1)).untilTrue(serving);
      assertThat(notes.query("900")).isEqualTo("old");
      assertThat(afterWaiting.get()).isEqualTo("old");

      node.close();
      assertThat(serving).isFalse();
      assertThatIllegalStateException().isThrownBy(() -> NoteFiles.awaitState(node));
    }
  }

  @Test
  void retryGetsItsFirstReplyAfterARestoreAndNotesShareFewFiles() throws Exception {
    try (LoopbackHosts hosts = new LoopbackHosts()) {
      RaftHost n1 = hosts.open("n1");
      NoteFiles.importOnce(oldSnapshot(), 900, n1.address(), root.resolve("n1"));
      String first;
      try (var node = group(n1).resume();
          var client = node.openClient()) {
        NoteFiles.awaitState(node);
        first = client.submitAndWait("a:0 first").orElseThrow();
        for (int call = 1; call < 40; call++) {
          client.submitAndWait("a:" + call + " text").orElseThrow();
        }
        assertThat(client.submitAndWait("no-text").orElseThrow()).isEqualTo("invalid");
        assertThat(node.snapshot().get()).isInstanceOf(SnapshotOutcome.Taken.class);
      }
      machines.removeFirst().close();

      try (var node = group(n1).resume();
          var client = node.openClient()) {
        NoteFiles.awaitState(node);
        assertThat(client.submitAndWait("a:0 again").orElseThrow()).isEqualTo(first);
        assertThat(client.queryAndWait(first).orElseThrow()).isEqualTo("first");
        assertThat(node.snapshot().get()).isInstanceOf(SnapshotOutcome.Taken.class);
      }
      assertThat(root.resolve("n1-files/live").toFile().list()).hasSizeLessThan(20);
    }
  }

  @Test
  void requestTableEvictsInLogOrderAlsoAfterARestoreAndIsEmptyAfterAnImport() throws Exception {
    RequestTable table = new RequestTable();
    for (long index = 1; index <= RequestTable.CAPACITY; index++) {
      table.firstIndex("a:" + index, index);
    }
    assertThat(table.firstIndex("a:1", 20_000)).isEqualTo(1);
    table.save(root.resolve("requests"));
    RequestTable restored = new RequestTable();
    restored.load(root.resolve("requests"));

    for (RequestTable replica : List.of(table, restored)) {
      assertThat(replica.firstIndex("b:1", 20_001)).isEqualTo(20_001);
      assertThat(replica.firstIndex("a:2", 20_002)).isEqualTo(2);
      assertThat(replica.firstIndex("a:1", 20_003)).isEqualTo(20_003);
    }
    table.load(oldSnapshot().resolve("requests"));
    assertThat(table.firstIndex("b:1", 20_004)).isEqualTo(20_004);
  }

  @Test
  void failedSnapshotLeavesNoCopy() throws Exception {
    machines.add(new NoteFiles(root));
    Files.createDirectory(root.resolve("live/requests")); // The table cannot be saved over it.

    assertThatIOException().isThrownBy(machines.getFirst()::snapshot);

    assertThat(root.resolve("copies")).isEmptyDirectory();
  }

  /// A state machine whose restore waits for the gate, as that of a large state takes time.
  private record DelayedRestore(NoteFiles notes, CountDownLatch gate)
      implements StateMachine<String, String>, Snapshottable {
    @Override
    public void restore(InputStream in) throws IOException, InterruptedException {
      gate.await();
      notes.restore(in);
    }

    @Override
    public StateSnapshot snapshot() throws IOException {
      return notes.snapshot();
    }

    @Override
    public void apply(CommittedBatch<String, String> batch) throws IOException {
      notes.apply(batch);
    }

    @Override
    public String query(String index) throws IOException {
      return notes.query(index);
    }
  }

  private Path oldSnapshot() throws IOException {
    Path old = root.resolve("snapshot_900");
    Files.writeString(Files.createDirectories(old.resolve("meta")).resolve("version"), "3");
    Files.writeString(old.resolve("notes-4"), "900 old\n");
    return old;
  }

  private GroupBuilder<String, String> group(RaftHost host) throws IOException {
    NoteFiles machine = new NoteFiles(root.resolve(host.node() + "-files"));
    machines.add(machine);
    return group(host, machine);
  }

  private GroupBuilder<String, String> group(RaftHost host, StateMachine<String, String> machine) {
    return host.group(GroupId.of("notes"), machine)
        .commands(Codec.utf8())
        .replies(Codec.utf8())
        .config(RaftConfig.builder().proposalTimeout(Duration.ofMinutes(1)).build())
        .directory(root.resolve(host.node().value()));
  }
}
