package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static io.bowline.raft.SingleNodeFixture.outcome;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.RestartableClusterFixture.OpenMode;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.DisasterDrill;
import io.bowline.raft.storage.directory.Renewal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that state machines that persist their own state stay consistent after two offline
/// repairs: `recover`, which restarts a group that lost its quorum, and `renew`, which lets a node
/// rejoin as a new replica.
@Timeout(120)
class RecoveredGroupTest {
  private static final List<String> ALL = List.of("n1", "n2", "n3");

  @TempDir Path root;
  private final LoopbackNetwork network = new LoopbackNetwork();
  private final Map<String, RunningNode> running = new ConcurrentHashMap<>();
  private final SplittableRandom random = new SplittableRandom(19);

  private record RunningNode(
      RaftHost host, DatabaseBackedStateMachine machine, RaftNode<String, Long> node) {}

  /// Opens a node with the named Raft directory and state machine database.
  private void open(String id, String directory, String store, OpenMode opening)
      throws RaftException {
    DatabaseBackedStateMachine machine =
        new DatabaseBackedStateMachine(root.resolve(store + ".mv"), () -> {});
    RaftHost host = network.host(NodeId.of(id)).open();
    try {
      GroupBuilder<String, Long> group =
          host.group(GroupId.of("g"), machine)
              .commands(Codec.utf8())
              .replies(Codec.int64())
              .config(RestartableClusterFixture.CONFIG)
              .directory(root.resolve(directory))
              .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10));
      running.put(id, new RunningNode(host, machine, opening.open(group)));
    } catch (RaftException e) {
      host.close();
      machine.close();
      throw e;
    }
  }

  private RunningNode member(String id) {
    return Objects.requireNonNull(running.get(id));
  }

  private void close(String id) {
    RunningNode gone = Objects.requireNonNull(running.remove(id));
    gone.host().close();
    gone.machine().close();
  }

  private void closeAll() {
    List.copyOf(running.keySet()).forEach(this::close);
  }

  @AfterEach
  void tearDown() {
    closeAll();
    network.close();
  }

  private List<RaftNode<String, Long>> leaders() {
    return running.values().stream().map(RunningNode::node).filter(RaftNode::isLeader).toList();
  }

  private RaftNode<String, Long> leader() {
    return await().until(this::leaders, found -> found.size() == 1).getFirst();
  }

  private void commit(String command) {
    OneNodeGroups.commit(this::leader, command);
  }

  private void change(Function<RaftAdmin, CompletableFuture<MembershipOutcome>> request) {
    commit("so that the leader knows what is committed");
    long read = leader().admin().members().join().index();
    await()
        .untilAsserted(() ->
            assertThat(request.apply(leader().admin().at(read)).join())
                .isInstanceOf(MembershipOutcome.Done.class));
  }

  /// Waits until all open nodes have the same state, and returns its checksum.
  private long awaitAgreement() {
    commit("last");
    return await()
        .until(
            () -> running.values().stream().map(one -> one.machine().sum()).distinct().toList(),
            sums ->
                sums.size() == 1
                    && outcome(leader().read("sum")) instanceof Outcome.Committed<Long> read
                    && read.reply().equals(sums.getFirst()))
        .getFirst();
  }

  private void bootstrapAll() throws RaftException {
    for (String id : ALL) {
      open(id, id, id, RestartableClusterFixture.BOOTSTRAP);
    }
    commit("first");
  }

  private void recover(String id) throws IOException {
    assertThat(new DisasterDrill().run(root.resolve(id))).contains("recovers ");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void recoveredSurvivorServesAndGrowsBackToThreeMembers(boolean hasOldSnapshot) throws Exception {
    bootstrapAll();
    change(admin -> admin.describe(NodeId.of("n2"), 1, List.of("an old membership entry")));
    for (int i = 0; hasOldSnapshot && i < 2; i++) {
      commit("x".repeat(70_000));
      commit("y".repeat(70_000));
      awaitAgreement();
      await().until(() -> member("n3").node().snapshot().join() instanceof SnapshotOutcome.Taken);
    }
    long before = awaitAgreement();
    closeAll();

    recover("n3");
    open(
        "n3",
        "n3",
        "n3",
        group -> group.bootstrapOrResume(RestartableClusterFixture.INITIAL_MEMBERS));

    commit("alone");
    assertThat(member("n3").machine().sum()).isEqualTo(before * 31 + "alone".hashCode());
    assertThat(member("n3").machine().applied).as("nothing is applied twice").isEqualTo(1);
    assertThatThrownBy(() -> open("n1", "new1", "n1", GroupBuilder::join))
        .hasMessageContaining("holds state with bootstrap ID")
        .hasMessageContaining("this data directory has no log");
    for (String id : List.of("n1", "n4")) {
      open(id, "new" + id.substring(1), "new" + id, GroupBuilder::join);
      change(admin -> admin.add(NodeId.of(id), "local:" + id.substring(1)));
    }
    awaitAgreement();
    assertThat(member("n4").machine().restored).as("a new learner gets a snapshot").isEqualTo(1);
    close("n3");
    awaitAgreement();
  }

  @Test
  void refusesStateThatIsAheadOfTheRecoveredLog() throws Exception {
    bootstrapAll();
    awaitAgreement();
    close("n3");
    awaitAgreement();
    closeAll();
    recover("n3");

    assertThatThrownBy(() -> open("n3", "n3", "n1", RestartableClusterFixture.RESUME))
        .hasMessageContaining("holds state with bootstrap ID");
  }

  @Test
  void replicaFromBeforeRecoveryCannotJoinEvenWithANewIdentity() throws Exception {
    bootstrapAll();
    long before = awaitAgreement();
    closeAll();
    recover("n3");
    Renewal.renew(new FileDisk(), root.resolve("n2"), random);
    for (String id : ALL) {
      open(id, id, id, RestartableClusterFixture.RESUME);
    }
    commit("alone");

    for (String id : List.of("n1", "n2")) {
      RaftAdmin admin = member("n3").node().admin().within(Duration.ofMillis(500));
      assertThat(admin.addLearner(NodeId.of(id), "local:" + id.substring(1)).join())
          .isInstanceOf(MembershipOutcome.Refused.class);
      assertThat(member(id).machine().sum()).isEqualTo(before);
    }
  }

  @Test
  void removedMemberRejoinsWithItsDataAfterGettingANewIdentity() throws Exception {
    bootstrapAll();
    awaitAgreement();
    String gone = member("n1").node().isLeader() ? "n2" : "n1";
    close(gone);
    change(admin -> admin.remove(NodeId.of(gone)));

    Renewal.renew(new FileDisk(), root.resolve(gone), random);
    open(gone, gone, gone, GroupBuilder::join);
    change(admin -> admin.add(NodeId.of(gone), "local:" + gone.substring(1)));

    awaitAgreement();
    assertThat((long) member(gone).machine().applied).isLessThan(member(gone).machine().count());
  }
}
