package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.SnapshotOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the code of docs/guide/import.md on real nodes. */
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
    Path old = Files.createDirectory(root.resolve("snapshot_900"));
    Files.writeString(old.resolve("900"), "old");

    try (LoopbackHosts hosts = new LoopbackHosts()) {
      RaftHost n1 = hosts.open("n1");
      NoteFiles.importOnce(old, 900, n1.address(), root.resolve("n1"));
      RaftNode<String, String> first = group(n1).resume();
      LoopbackHosts.awaitLeader(List.of(first));
      String id;
      try (var client = first.openClient()) {
        id = client.submitAndWait("new").orElseThrow();
      }
      assertThat(first.snapshot().get()).isInstanceOf(SnapshotOutcome.Taken.class);
      RaftHost n2 = hosts.open("n2");
      group(n2).join();
      assertThat(first.admin().add(n2.node(), n2.address()).get())
          .isInstanceOf(MembershipOutcome.Done.class);

      assertThat(Long.parseLong(id)).isGreaterThan(900);
      assertThat(root.resolve("n2-files/live/900")).hasContent("old");
      assertThat(root.resolve("n2-files/live/" + id)).hasContent("new");
      assertThat(first.read("900").get().orElseThrow()).isEqualTo("old");
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() -> assertThat(root.resolve("n1-files/copies")).isEmptyDirectory());
    }
    assertThat(old.toFile().list()).containsExactly("900");
  }

  @Test
  @Tag("slow")
  void autopilotAddsHostsThatStartedBeforeTheImport() throws Exception {
    Path old = Files.createDirectory(root.resolve("snapshot_900"));
    Files.writeString(old.resolve("900"), "old");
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
          .untilAsserted(
              () ->
                  assertThat(first.status().get().membership().members())
                      .hasSize(3)
                      .allMatch(member -> member.role() == Member.Role.VOTER));
      assertThat(root.resolve("n2-files/live/900")).hasContent("old");
      assertThat(root.resolve("n3-files/live/900")).hasContent("old");
    }
  }

  @Test
  void secondStartLeavesTheFilesOfTheRunningMember() throws Exception {
    machines.add(new NoteFiles(root));
    Path note = Files.writeString(root.resolve("live/1"), "kept");

    assertThatIOException().isThrownBy(() -> new NoteFiles(root));

    assertThat(note).hasContent("kept");
  }

  private GroupBuilder<String, String> group(RaftHost host) throws IOException {
    NoteFiles machine = new NoteFiles(root.resolve(host.node() + "-files"));
    machines.add(machine);
    return host.group(GroupId.of("notes"), machine)
        .commands(Codec.utf8())
        .replies(Codec.utf8())
        .directory(root.resolve(host.node().value()));
  }
}
