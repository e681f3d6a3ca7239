package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests that a restarted node recovers the application level (the version of the application's
/// behavior that the group has enabled) from its log, from a snapshot, or from a state machine that
/// persists its own state.
class ApplicationLevelTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final Membership SINGLE_MEMBER = Membership.of(Member.voter(N1, "local:1"));
  private static final String[] LEVEL_ERROR_PARTS = {
    "needs application level 2", "has level 1", "upgrade.md"
  };

  private final LoopbackNetwork network = new LoopbackNetwork();
  private final CrashDisk disk = new CrashDisk();
  private final RaftHost host;

  /// One "command at level" line for each applied command, across all restarts.
  private final List<String> applied = new CopyOnWriteArrayList<>();

  ApplicationLevelTest() throws RaftException {
    host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(N1)
            .transport(network.transport("local:1"))
            .open();
  }

  private class RecordingMachine implements StateMachine<String, Long>, Snapshottable {
    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        applied.add(batch.command() + " at " + batch.applicationLevel());
        batch.reply(0L);
      }
    }

    @Override
    public Long query(String query) {
      return 0L;
    }

    @Override
    public StateSnapshot snapshot() {
      return out -> out.write(1);
    }

    @Override
    public void restore(InputStream state) {
      applied.add("restored");
    }
  }

  /// A state machine that keeps the library's bookkeeping records, such as the applied index,
  /// across a node restart.
  private final class Durable extends RecordingMachine implements DurableState {
    private final Map<String, StateRecord> records = new ConcurrentHashMap<>();

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      super.apply(batch);
      store(batch.records());
    }

    @Override
    public List<StateRecord> stored() {
      return records.values().stream().filter(record -> record.value() != null).toList();
    }

    @Override
    public void store(List<StateRecord> changes) {
      changes.forEach(record -> records.put(HexFormat.of().formatHex(record.key()), record));
    }
  }

  @AfterEach
  void close() {
    host.close();
    network.close();
  }

  private GroupBuilder<String, Long> group(RecordingMachine machine, int level) {
    return host.group(GroupId.of("g"), machine)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .storage(StorageFixture.on(disk, StorageFixture.SMALL))
        .config(SingleNodeFixture.config().build())
        .applicationLevel(level);
  }

  private static ConditionFactory eventually() {
    return await().pollInterval(Duration.ofMillis(5));
  }

  private static void commit(RaftNode<String, Long> node, String command) {
    eventually().until(() -> SingleNodeFixture.outcome(node.read("")) instanceof Outcome.Committed);
    SingleNodeFixture.committed(node.propose(command));
  }

  /// Bootstraps a group at application level 1, commits a command, raises the level and commits
  /// another command. Returns the log index of the entry that raised the level.
  private long bootstrapAndRaiseLevel(RecordingMachine machine, boolean withSnapshot)
      throws RaftException {
    try (RaftNode<String, Long> node = group(machine, 1).bootstrap(SINGLE_MEMBER)) {
      commit(node, "a");
    }
    RecordingMachine upgraded = machine instanceof Durable ? machine : new RecordingMachine();
    try (RaftNode<String, Long> node = group(upgraded, 2).resume()) {
      commit(node, "b");
      assertThat(node.applicationLevel()).isEqualTo(1);
      MembershipOutcome outcome = node.admin().raiseApplicationLevel(2).join();
      commit(node, "c");
      assertThat(node.applicationLevel()).isEqualTo(2);
      assertThat(applied).endsWith("b at 1", "c at 2");
      if (withSnapshot) {
        assertThat(node.snapshot().join()).isInstanceOf(SnapshotOutcome.Taken.class);
      }
      applied.clear();
      return ((MembershipOutcome.Done) outcome).index();
    }
  }

  /// Keeps an idle log from recording its commit index, as if the node had stopped before that.
  private static RaftStorage withoutIdleCommitIndex(RaftStorage storage) {
    return (RaftStorage)
        Proxy.newProxyInstance(
            RaftStorage.class.getClassLoader(),
            new Class<?>[] {RaftStorage.class},
            (_, method, arguments) -> {
              if (method.getName().equals("idle") && arguments[0] instanceof Long) {
                arguments[0] = 0L;
              }
              return method.invoke(storage, arguments);
            });
  }

  private void assertResumesAndApplies(RecordingMachine machine, String... expected)
      throws RaftException {
    try (RaftNode<String, Long> node = group(machine, 3).resume()) {
      commit(node, "d");
      assertThat(applied).containsExactly(expected);
      assertThat(node.applicationLevel()).isEqualTo(2);
    }
  }

  private void assertOldVersionIsRefusedWithoutWriting(RecordingMachine machine) {
    long written = disk.written();
    assertThatThrownBy(group(machine, 1)::resume)
        .isInstanceOf(RaftException.class)
        .hasMessageContainingAll(LEVEL_ERROR_PARTS);
    assertThat(disk.written()).isEqualTo(written);
  }

  @Test
  void oldApplicationCannotOpenLogWithCommittedLevelIncrease() throws RaftException {
    bootstrapAndRaiseLevel(new RecordingMachine(), false);

    assertOldVersionIsRefusedWithoutWriting(new RecordingMachine());

    assertResumesAndApplies(new RecordingMachine(), "a at 1", "b at 1", "c at 2", "d at 2");
  }

  @Test
  void oldApplicationHaltsWhenReplayReachesAnUnsupportedLevel() throws RaftException {
    try (RaftNode<String, Long> node = group(new RecordingMachine(), 1).bootstrap(SINGLE_MEMBER)) {
      commit(node, "a");
    }
    long raise;
    GroupBuilder<String, Long> upgraded = group(new RecordingMachine(), 2);
    upgraded.storageDecorator = ApplicationLevelTest::withoutIdleCommitIndex;
    try (RaftNode<String, Long> node = upgraded.resume()) {
      commit(node, "b");
      // Raising the level is the node's last entry, so nothing on disk shows that this entry
      // committed. An application that supports only level 1 can therefore open the node, and
      // discovers the unsupported level only when it replays the log.
      raise = ((MembershipOutcome.Done) node.admin().raiseApplicationLevel(2).join()).index();
    }
    applied.clear();

    try (RaftNode<String, Long> old = group(new RecordingMachine(), 1).resume()) {
      NodeStatus halted =
          eventually().until(() -> old.status().join(), s -> s.haltedBecause() != null);
      assertThat(halted.haltedBecause()).contains(LEVEL_ERROR_PARTS).contains("index " + raise);
      assertThat(halted.applyLag()).isEmpty();
      assertThat(halted.lastApplied()).isEqualTo(raise - 1);
      assertThat(old.applicationLevel()).isEqualTo(1);
    }

    assertResumesAndApplies(
        new RecordingMachine(), "a at 1", "b at 1", "a at 1", "b at 1", "d at 2");
  }

  @Test
  void oldApplicationCannotOpenSnapshotWrittenAtAHigherLevel() throws RaftException {
    bootstrapAndRaiseLevel(new RecordingMachine(), true);

    assertOldVersionIsRefusedWithoutWriting(new RecordingMachine());

    assertResumesAndApplies(new RecordingMachine(), "restored", "d at 2");
  }

  @Test
  void oldApplicationCannotOpenDurableStateWrittenAtAHigherLevel() throws RaftException {
    Durable machine = new Durable();
    bootstrapAndRaiseLevel(machine, false);

    assertOldVersionIsRefusedWithoutWriting(machine);

    assertResumesAndApplies(machine, "d at 2");
  }

  @Test
  void newGroupStartsAtTheLevelOfItsInitialMembers() throws RaftException {
    try (RaftNode<String, Long> node = group(new RecordingMachine(), 2).bootstrap(SINGLE_MEMBER)) {
      commit(node, "a");
      assertThat(node.applicationLevel()).isEqualTo(2);
    }

    assertOldVersionIsRefusedWithoutWriting(new RecordingMachine());

    assertResumesAndApplies(new RecordingMachine(), "a at 2", "a at 2", "d at 2");
  }

  @Test
  void rejectsApplicationLevelZero() {
    assertThatThrownBy(() -> group(new RecordingMachine(), 0).bootstrap(SINGLE_MEMBER))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("applicationLevel=0");
  }
}
