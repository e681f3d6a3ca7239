package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static io.bowline.raft.SingleNodeFixture.committed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.Restoration;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that real nodes serve an imported state, pass it on, and name a slip in the import.
@Timeout(120)
class ImportedGroupTest {
  private static final ClusterId CLUSTER = ClusterId.of("test");
  private static final GroupId GROUP = GroupId.of("g");
  private static final Restoration.Wish OPTIONS =
      new Restoration.Wish(CLUSTER, GROUP, NodeId.of("n1"), "local:1", GroupSettings.defaults());

  @TempDir Path root;
  private final LoopbackNetwork network = new LoopbackNetwork();
  private final List<RaftHost> hosts = new ArrayList<>();

  @AfterEach
  void close() {
    hosts.forEach(RaftHost::close);
    network.close();
  }

  @ParameterizedTest
  @CsvSource({"1, false", "2305843009213693952, false", "1, true", "2305843009213693952, true"})
  void learnerReceivesStateInMemory(long lastIndex, boolean inHostDirectory) throws Exception {
    StateSnapshot state = out -> out.write('a');
    Path path = root.resolve("n1");
    RaftHost n1 = open(1);
    var group = inMemory(n1, new ConcatenatingStateMachine());
    if (inHostDirectory) {
      Restoration.importStateIntoHost(
          state, lastIndex, new FileDisk(), path, OPTIONS, new SecureRandom());
      group.storage(n1.directory(path, StorageOptions.defaults(), (_, _) -> group).place(GROUP));
    } else {
      Restoration.importState(state, lastIndex, new FileDisk(), path, OPTIONS, new SecureRandom());
      group.directory(path);
    }
    RaftNode<String, String> leader = group.resume();
    await().until(leader::isLeader);
    assertThat(committed(leader.propose("b"))).isEqualTo("ab");

    var learner = new ConcatenatingStateMachine();
    inMemory(open(2), learner).directory(root.resolve("n2")).join();
    assertThat(leader.admin().addLearner(NodeId.of("n2"), "local:2").get())
        .isInstanceOf(MembershipOutcome.Done.class);

    await().until(() -> learner.journal.equals("ab"));
  }

  @Test
  void durableStateRestoresTheImportOnlyOnce() throws Exception {
    importCount(1_000);
    List<DatabaseBackedStateMachine> opened = new ArrayList<>();
    RaftHost n1 = open(1);

    for (long expected : new long[] {1_001, 1_002}) {
      try (RaftNode<String, Long> node = durable(n1, opened).resume()) {
        await().until(node::isLeader);
        assertThat(committed(node.propose("x"))).isEqualTo(expected);
      }
    }

    assertThat(opened).extracting(machine -> machine.restored).containsExactly(1, 0);
  }

  @Test
  void soleMemberWarnsOfAWrongStoredAddressUntilItIsMoved() throws Exception {
    importText(root.resolve("n1"));
    RaftHost n1 = open(1, "local:9");

    try (LogCapture log = new LogCapture()) {
      try (var node = notes(n1).resume()) {
        await().until(() -> node.propose("b").get().hasReply());
        assertThat(node.admin().move(n1.node(), "local:9").get())
            .isInstanceOf(MembershipOutcome.Done.class);
      }
      notes(n1).resume().close();

      assertThat(log.lines("n1 advertises"))
          .singleElement()
          .asString()
          .startsWith("WARN")
          .contains("stored address is local:1", "bowline admin move n1 local:9");
    }
  }

  @Test
  void memberListOverridesTheHostsAddress() throws Exception {
    importText(root.resolve("n1"));
    RaftHost n1 = open(1, "local:9");

    try (LogCapture log = new LogCapture()) {
      notes(n1).resume(Membership.of(Member.voter(n1.node(), "local:1"))).close();

      assertThat(log.lines("n1 advertises")).isEmpty();
    }
  }

  @Test
  void hostDirectoryThatIsOpenedAsAGroupsIsNotCalledCorrupt() throws Exception {
    Restoration.importStateIntoHost(
        out -> out.write('a'), 1, new FileDisk(), root.resolve("n1"), OPTIONS, new SecureRandom());

    assertThatThrownBy(notes(open(1))::resume)
        .isInstanceOf(RaftException.class)
        .hasMessageContaining("belongs to a host directory")
        .hasMessageNotContaining("damaged-log.md");
  }

  @Test
  void groupDirectoryThatIsOpenedAsAHostsIsNotCalledCorrupt() throws Exception {
    importText(root.resolve("n1"));
    RaftHost n1 = open(1);

    assertThatThrownBy(
            () -> n1.directory(root.resolve("n1"), StorageOptions.defaults(), (on, _) -> notes(on)))
        .isInstanceOf(RaftException.class)
        .hasMessageContaining("belongs to the directory of one group")
        .hasMessageNotContaining("damaged-log.md");
  }

  private static void importText(Path directory) throws IOException {
    Restoration.importState(
        out -> out.write('a'), 1, new FileDisk(), directory, OPTIONS, new SecureRandom());
  }

  private GroupBuilder<String, String> notes(RaftHost host) {
    return inMemory(host, new ConcatenatingStateMachine()).directory(root.resolve("n1"));
  }

  private void importCount(long count) throws IOException {
    StateSnapshot state =
        out -> {
          new DataOutputStream(out).writeLong(count);
          new DataOutputStream(out).writeLong(0); // The checksum.
        };
    Restoration.importState(
        state, 77, new FileDisk(), root.resolve("n1/raft"), OPTIONS, new SecureRandom());
  }

  private RaftHost open(int id) throws RaftException {
    return open(id, "local:" + id);
  }

  private RaftHost open(int id, String address) throws RaftException {
    var builder = RaftHost.builder().cluster(CLUSTER).node(NodeId.of("n" + id));
    RaftHost host = builder.transport(network.transport(address)).open();
    hosts.add(host);
    return host;
  }

  private static GroupBuilder<String, String> inMemory(
      RaftHost host, ConcatenatingStateMachine machine) {
    return host.group(GROUP, machine)
        .commands(Codec.utf8())
        .replies(Codec.utf8())
        .config(OneNodeGroups.CONFIG);
  }

  private GroupBuilder<String, Long> durable(
      RaftHost host, List<DatabaseBackedStateMachine> opened) {
    StateMachineFactory<String, Long> factory =
        directory -> {
          Path file = Files.createDirectories(directory).resolve("state.mv");
          var machine = new DatabaseBackedStateMachine(file, () -> {});
          opened.add(machine);
          return machine;
        };
    return host.group(GROUP, factory)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .config(OneNodeGroups.CONFIG)
        .directory(root.resolve(host.node().value()));
  }
}
