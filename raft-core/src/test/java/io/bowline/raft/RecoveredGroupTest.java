package io.bowline.raft;

import static io.bowline.raft.OneNode.outcome;
import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.ThreeMembers.Opening;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.Recovery;
import io.bowline.raft.storage.directory.RecoveryWish;
import io.bowline.raft.storage.directory.Renewal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests groups with durable state machines after the {@code recover} and {@code renew} operations.
 */
@Timeout(120)
class RecoveredGroupTest {
  private static final List<String> ALL = List.of("n1", "n2", "n3");

  @TempDir Path root;
  private final LoopbackNetwork network = new LoopbackNetwork();
  private final Map<String, Served> served = new ConcurrentHashMap<>();
  private final SplittableRandom random = new SplittableRandom(19);

  private record Served(RaftHost host, StoredMachine machine, RaftNode<String, Long> node) {}

  private static ConditionFactory soon() {
    return await().atMost(Duration.ofSeconds(30)).pollInterval(Duration.ofMillis(10));
  }

  /** Opens a node with the named Raft directory and state machine database. */
  private void open(String id, String directory, String store, Opening opening)
      throws RaftException {
    StoredMachine machine = new StoredMachine(root.resolve(store + ".mv"), () -> {});
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(NodeId.of(id))
            .transport(network.transport("local:" + id.substring(1)))
            .open();
    try {
      GroupBuilder<String, Long> group =
          host.group(GroupId.of("g"), machine)
              .commands(Codec.utf8())
              .replies(Codec.int64())
              .config(ThreeMembers.CONFIG)
              .directory(root.resolve(directory))
              .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10));
      served.put(id, new Served(host, machine, opening.open(group)));
    } catch (RaftException e) {
      host.close();
      machine.close();
      throw e;
    }
  }

  private Served of(String id) {
    return Objects.requireNonNull(served.get(id));
  }

  private void close(String id) {
    Served gone = Objects.requireNonNull(served.remove(id));
    gone.host().close();
    gone.machine().close();
  }

  private void closeAll() {
    List.copyOf(served.keySet()).forEach(this::close);
  }

  @AfterEach
  void end() {
    closeAll();
    network.close();
  }

  private List<RaftNode<String, Long>> leaders() {
    return served.values().stream().map(Served::node).filter(RaftNode::isLeader).toList();
  }

  private RaftNode<String, Long> leader() {
    return soon().until(this::leaders, found -> found.size() == 1).get(0);
  }

  private void commit(String command) {
    soon().until(() -> outcome(leader().propose(command)) instanceof Outcome.Committed);
  }

  private void change(Function<RaftAdmin, CompletableFuture<MembershipOutcome>> wish) {
    commit("so that the leader knows what is committed");
    long read = leader().admin().members().join().index();
    soon()
        .untilAsserted(
            () ->
                assertThat(wish.apply(leader().admin().at(read)).join())
                    .isInstanceOf(MembershipOutcome.Done.class));
  }

  /** Waits until all open nodes have the same state, and returns its checksum. */
  private long agreed() {
    commit("last");
    return soon()
        .until(
            () -> served.values().stream().map(one -> one.machine().sum()).distinct().toList(),
            sums ->
                sums.size() == 1
                    && outcome(leader().read("sum")) instanceof Outcome.Committed<Long> read
                    && read.reply().equals(sums.get(0)))
        .get(0);
  }

  private void founded() throws RaftException {
    for (String id : ALL) {
      open(id, id, id, ThreeMembers.FIRST);
    }
    commit("first");
  }

  private void recover(String id) throws IOException {
    RecoveryWish wish = RecoveryWish.keepingAll("a test");
    Recovery.recover(new FileDisk(), root.resolve(id), wish, random, new ArrayList<>()::add);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theLastOfThreeGoesOnAndGrowsToThreeAgain(boolean byOldSnapshot) throws Exception {
    founded();
    change(admin -> admin.describe(NodeId.of("n2"), 1, List.of("an old membership entry")));
    for (int i = 0; byOldSnapshot && i < 2; i++) {
      commit("x".repeat(70_000));
      commit("y".repeat(70_000));
      agreed();
      soon().until(() -> of("n3").node().snapshot().join() instanceof SnapshotOutcome.Taken);
    }
    long before = agreed();
    closeAll();

    recover("n3");
    open("n3", "n3", "n3", group -> group.bootstrapOrResume(ThreeMembers.LIST));

    commit("alone");
    assertThat(of("n3").machine().sum()).isEqualTo(before * 31 + "alone".hashCode());
    assertThat(of("n3").machine().applied).as("nothing is applied twice").isEqualTo(1);
    assertThatThrownBy(() -> open("n1", "new1", "n1", GroupBuilder::join))
        .hasMessageContaining("holds state with bootstrap ID");
    for (String id : List.of("n1", "n4")) {
      open(id, "new" + id.substring(1), "new" + id, GroupBuilder::join);
      change(admin -> admin.add(NodeId.of(id), "local:" + id.substring(1)));
    }
    agreed();
    assertThat(of("n4").machine().restored).isEqualTo(byOldSnapshot ? 1 : 0);
    close("n3");
    agreed();
  }

  @Test
  void aMachineThatHoldsWhatWasNotKeptIsRefused() throws Exception {
    founded();
    agreed();
    close("n3");
    agreed();
    closeAll();
    recover("n3");

    assertThatThrownBy(() -> open("n3", "n3", "n1", ThreeMembers.LATER))
        .hasMessageContaining("holds state with bootstrap ID");
  }

  @Test
  void anOldMemberNeverEntersTheNewFoundingRenewedOrNot() throws Exception {
    founded();
    long before = agreed();
    closeAll();
    recover("n3");
    Renewal.renew(new FileDisk(), root.resolve("n2"), random);
    for (String id : ALL) {
      open(id, id, id, ThreeMembers.LATER);
    }
    commit("alone");

    for (String id : List.of("n1", "n2")) {
      RaftAdmin admin = of("n3").node().admin().within(Duration.ofMillis(500));
      assertThat(admin.addLearner(NodeId.of(id), "local:" + id.substring(1)).join())
          .isInstanceOf(MembershipOutcome.Refused.class);
      assertThat(of(id).machine().sum()).isEqualTo(before);
    }
  }

  @Test
  void aRemovedMemberIsRenewedAndComesBackWithLogAndState() throws Exception {
    founded();
    agreed();
    String gone = of("n1").node().isLeader() ? "n2" : "n1";
    close(gone);
    change(admin -> admin.remove(NodeId.of(gone)));

    Renewal.renew(new FileDisk(), root.resolve(gone), random);
    open(gone, gone, gone, GroupBuilder::join);
    change(admin -> admin.add(NodeId.of(gone), "local:" + gone.substring(1)));

    agreed();
    assertThat((long) of(gone).machine().applied).isLessThan(of(gone).machine().count());
  }
}
