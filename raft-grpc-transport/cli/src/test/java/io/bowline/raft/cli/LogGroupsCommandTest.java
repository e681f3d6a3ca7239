package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.inspect.SnapshotInspector;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class LogGroupsCommandTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /// Even a sole voter steps down if a write stalls for two election timeouts.
  private static final RaftConfig CONFIG =
      RaftConfig.builder().electionTimeout(Duration.ofSeconds(10)).proposalTimeout(TIMEOUT).build();

  @TempDir Path temp;

  /// Opens a host with two single-member groups, and commits one command in the first.
  private RaftHost openHost() throws RaftException {
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("shop"))
            .node(N1)
            .transport(GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build())
            .open();
    HostDirectory data =
        host.directory(temp, StorageOptions.defaults(), (on, group) -> groupBuilder(on, group));
    Membership alone = Membership.of(Member.voter(N1, "127.0.0.1:1"));
    for (String name : List.of("orders", "stock")) {
      GroupId id = GroupId.of(name);
      RaftNode<String, String> node =
          groupBuilder(host, id).storage(data.place(id)).bootstrap(alone);
      await().atMost(TIMEOUT).until(() -> node.read("").join().hasReply());
      if (name.equals("orders")) {
        assertThat(node.propose("buy 7 pears").join()).isInstanceOf(Outcome.Committed.class);
      }
    }
    return host;
  }

  private static GroupBuilder<String, String> groupBuilder(RaftHost host, GroupId id) {
    return host.group(id, new NoOpStateMachine())
        .commands(Codec.utf8())
        .replies(Codec.utf8())
        .config(CONFIG);
  }

  private static final class NoOpStateMachine
      implements StateMachine<String, String>, Snapshottable {
    @Override
    public StateSnapshot snapshot() {
      return out -> out.write(1);
    }

    @Override
    public void restore(InputStream state) throws IOException {
      assertThat(state.read()).isEqualTo(1);
    }

    @Override
    public void apply(CommittedBatch<String, String> batch) {
      while (batch.next()) {
        batch.reply("");
      }
    }

    @Override
    public String query(String any) {
      return "";
    }
  }

  private Path segment() {
    return temp.resolve("log/00000000000000000001.log");
  }

  @Test
  void listsGroupsWithoutModifyingDirectory() throws Exception {
    openHost().close();
    byte[] identity = Files.readAllBytes(temp.resolve("identity"));
    byte[] log = Files.readAllBytes(segment());

    CommandOutput listed = CommandOutput.of("log", "groups", temp.toString());

    assertThat(listed.exit()).as(listed.err()).isZero();
    assertThat(listed.out().lines())
        .satisfiesExactly(
            line -> assertThat(line).contains("group orders", "term 1", "first 1  last 2"),
            line -> assertThat(line).contains("group stock", "state complete", "fenced false"));
    assertThat(listed.out()).containsPattern("founding [0-9a-f]{32}");
    assertThat(CommandOutput.of("log", "groups", "--json", temp.toString()).out())
        .startsWith("{\"node\":\"n1\",\"group\":\"orders\"");
    assertThat(temp.resolve("identity")).hasBinaryContent(identity);
    assertThat(segment()).hasBinaryContent(log);
  }

  @Test
  void verifiesAllGroupsAndDumpsOne() throws Exception {
    openHost().close();

    assertThat(succeeding("log", "verify", temp.toString())).contains("orders", "stock");
    assertThat(succeeding("log", "dump", "--group=orders", "--from=2", temp.toString()))
        .hasLineCount(1)
        .contains("type COMMAND", "bytes 11");
    assertThat(CommandOutput.of("log", "dump", "--group=typo", temp.toString()).err())
        .contains("does not store group 'typo'");
  }

  @Test
  void namedReplicaReplacesOnlyTheSelectedGroups(@TempDir Path files) throws Exception {
    openHost().close();
    String directory = temp.toString();

    assertThat(CommandOutput.ofDisaster(temp, files, "--from n1").out())
        .contains("select the groups with --group");
    assertThat(CommandOutput.ofDisaster(temp, files, "--from n1 --group orders").out())
        .containsPattern("recovers +orders")
        .doesNotContain("stock");
    assertThat(CommandOutput.of("renew", directory).err()).contains("either --all or --group");
    assertThat(CommandOutput.of("renew", "--all", directory).err()).contains("ONLY_VOTER");
  }

  @Test
  void planLeavesGroupsThatHaveAMajorityWithoutTheLostHosts(@TempDir Path files) throws Exception {
    openHost().close();

    assertThat(CommandOutput.ofDisaster(temp, files, "--lost n2,n3").out())
        .contains("orders alone", "stock alone")
        .doesNotContain("recovers");
  }

  @Test
  void planRecoversTheGroupsOfACorruptDirectory(@TempDir Path other) throws Exception {
    openHost().close();
    byte[] log = Files.readAllBytes(segment());
    log[new String(log, StandardCharsets.ISO_8859_1).indexOf("pears")] ^= 1;
    Files.write(segment(), log);

    assertThat(CommandOutput.ofDisaster(temp, other, "").out())
        .containsPattern("recovers +stock")
        .containsPattern("orders may lose writes");
    assertThat(succeeding("log", "groups", temp.toString())).contains("orders", "stock");
  }

  @Test
  void rootKeepsTheOwnerInARestoreAndARecovery(@TempDir Path other) throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "needs root");
    Path backup = other.resolve("orders.backup");
    try (RaftHost host = openHost();
        OutputStream out = Files.newOutputStream(backup)) {
      host.groups().get(GroupId.of("orders")).admin().backup(out).join();
    }
    assertThat(new ProcessBuilder("chown", "-R", "4001", temp.toString()).start().waitFor())
        .isZero();
    Path empty =
        Files.setAttribute(Files.createDirectory(other.resolve("empty")), "unix:uid", 4001);
    for (Path directory : List.of(temp, empty)) {
      succeeding(
          "restore",
          "--cluster=shop",
          "--group=" + directory.getFileName(),
          "--node=n1",
          "--address=h:1",
          backup.toString(),
          directory.toString());
      assertOwner(4001, directory);
    }

    byte[] log = Files.readAllBytes(segment());
    log[new String(log, StandardCharsets.ISO_8859_1).indexOf("pears")] ^= 1;
    Files.write(segment(), log);
    assertThat(CommandOutput.ofDisaster(temp, other, "").exit()).isZero();
    assertOwner(4001, temp);
    assertOwner(0, backup);
  }

  private static void assertOwner(int user, Path tree) throws IOException {
    try (Stream<Path> files = Files.walk(tree)) {
      for (Path file : files.toList()) {
        assertThat(Files.getAttribute(file, "unix:uid")).as("%s", file).isEqualTo(user);
      }
    }
  }

  @Test
  void verifiesSnapshotsAndBackupsAndRestoresIntoTheHostDirectory(@TempDir Path other)
      throws Exception {
    Path backup = other.resolve("orders.backup");
    try (RaftHost host = openHost();
        OutputStream out = Files.newOutputStream(backup)) {
      host.groups().get(GroupId.of("orders")).admin().backup(out).join();
    }
    assertThat(succeeding("snapshot", "verify", backup.toString())).contains("2@1", "whole");
    succeeding(
        "restore",
        "--cluster=shop",
        "--group=copy",
        "--node=n1",
        "--address=h:1",
        backup.toString(),
        temp.toString());
    assertThat(succeeding("log", "groups", temp.toString())).contains("copy", "orders", "stock");
    assertThat(SnapshotInspector.look(temp, true))
        .hasSize(2)
        .allMatch(found -> found.damage() == null);

    for (Path file :
        List.of(backup, SnapshotInspector.lookByFile(temp, false).keySet().iterator().next())) {
      byte[] bytes = Files.readAllBytes(file);
      bytes[70] ^= 1;
      Files.write(file, bytes);
    }

    assertThat(CommandOutput.of("snapshot", "verify", backup.toString()).exit()).isEqualTo(1);
    assertThat(CommandOutput.of("snapshot", "verify", temp.toString()).exit()).isEqualTo(1);
  }

  private static String succeeding(String... arguments) {
    CommandOutput output = CommandOutput.of(arguments);
    assertThat(output.exit()).as(output.err()).isZero();
    return output.out();
  }

  @Test
  void reportsCorruptionWithLocation() throws Exception {
    openHost().close();
    byte[] bytes = Files.readAllBytes(segment());
    bytes[new String(bytes, StandardCharsets.ISO_8859_1).indexOf("pears")] ^= 1;
    Files.write(segment(), bytes);

    CommandOutput listed = CommandOutput.of("log", "groups", temp.toString());

    assertThat(listed.exit()).isEqualTo(1);
    assertThat(listed.err()).contains(segment().toString(), "is corrupt", "damaged-log.md");
  }

  @Test
  void refusesDirectoryOfRunningHost() throws Exception {
    try (RaftHost host = openHost()) {
      CommandOutput held = CommandOutput.of("log", "groups", temp.toString());

      assertThat(held.exit()).isEqualTo(2);
      assertThat(held.err()).contains("is held: stop the node first");
      assertThat(host.groups().values()).hasSize(2).allMatch(RaftNode::isLeader);
    }
  }

  @Test
  void confusingHostAndGroupDirectoriesSuggestsTheCorrectCommand(@TempDir Path own)
      throws Exception {
    openHost().close();
    Files.writeString(own.resolve("identity"), "BOWGIDT1");

    CommandOutput ofAHost = CommandOutput.of("log", "dump", temp.toString());
    CommandOutput ofAGroup = CommandOutput.of("log", "groups", own.toString());

    assertThat(List.of(ofAHost.exit(), ofAGroup.exit())).containsOnly(2);
    assertThat(ofAHost.err()).contains("bowline log groups");
    assertThat(ofAGroup.err()).contains("bowline log verify");
  }

  @Test
  @Tag("slow")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux")
  void verifiesWithoutPermissionToWrite() throws Exception {
    openHost().close();

    CommandOutput verified = CommandOutput.ofReadOnly("log", "verify", temp.toString());

    assertThat(verified.exit()).as(verified.out()).isZero();
  }
}
