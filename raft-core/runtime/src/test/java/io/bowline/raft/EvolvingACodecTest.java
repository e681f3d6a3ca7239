package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.Stock.Add;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.storage.StorageOptions;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Upgrades a service with a binary codec, on a voter and a learner.
class EvolvingACodecTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final NodeId N2 = NodeId.of("n2");

  /// The old version's codec. It throws on a newer command, which would halt its node.
  private static final Codec<Add> FIRST_CODEC =
      Codec.of(
          Stock::encode,
          (ByteBuffer bytes) -> {
            assertThat(bytes.get()).isEqualTo((byte) 1);
            return new Add(UTF_8.decode(bytes).toString(), 1);
          });

  private final LoopbackNetwork network = new LoopbackNetwork();
  private final Map<NodeId, RaftHost> hosts = new TreeMap<>();

  @TempDir Path root;

  @AfterEach
  void close() {
    hosts.values().forEach(RaftHost::close);
    network.close();
  }

  /// Stops the node if it is running, and returns a builder for the old application version.
  private GroupBuilder<Add, Long> oldVersion(NodeId id) throws RaftException {
    if (hosts.containsKey(id)) {
      Objects.requireNonNull(hosts.remove(id)).close();
    }
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("shop"))
            .node(id)
            .transport(network.transport("local:" + id.value().substring(1)))
            .open();
    hosts.put(id, host);
    return host.group(GroupId.of("stock"), new Stock())
        .commands(FIRST_CODEC)
        .replies(Codec.int64())
        .directory(root.resolve(id.value()))
        .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10))
        .config(SingleNodeFixture.config().build());
  }

  private RaftNode<Add, Long> restartWithNewVersion(NodeId id) throws RaftException {
    GroupBuilder<Add, Long> group = oldVersion(id);
    return group.commands(Stock.CODEC).applicationLevel(Stock.LEVEL).resume();
  }

  private static void awaitServing(RaftNode<Add, Long> node) {
    await()
        .until(() ->
            SingleNodeFixture.outcome(node.read(new Add("", 1))) instanceof Outcome.Committed);
  }

  /// Adds `count` units of an item to the stock and returns the replies. The number of commands
  /// that this takes depends on which command format the group has enabled.
  private static List<Long> add(RaftNode<Add, Long> node, String item, int count) {
    return Stock.commandsFor(node, item, count).stream()
        .map(add -> SingleNodeFixture.committed(node.propose(add)))
        .toList();
  }

  private static void awaitCaughtUp(RaftNode<Add, Long> leader, RaftNode<Add, Long> other) {
    long applied = leader.status().join().commitIndex();
    await().until(() -> other.status().join().lastApplied() >= applied);
  }

  private static MembershipOutcome raise(RaftNode<Add, Long> leader) {
    return leader.admin().raiseApplicationLevel(Stock.LEVEL).join();
  }

  @Test
  void newBehaviorStartsOnlyAfterApplicationLevelIsRaised() throws Exception {
    RaftNode<Add, Long> leader =
        oldVersion(N1).bootstrap(Membership.of(Member.voter(N1, "local:1")));
    RaftNode<Add, Long> learner = oldVersion(N2).join();
    awaitServing(leader);
    assertThat(leader.admin().addLearner(N2, "local:2").join())
        .isInstanceOf(MembershipOutcome.Done.class);

    RaftNode<Add, Long> upgraded = restartWithNewVersion(N1);
    awaitServing(upgraded);
    assertThat(add(upgraded, "Pear", 3)).containsExactly(1L, 2L, 3L);
    awaitCaughtUp(upgraded, learner);
    assertThat(raise(upgraded))
        .isInstanceOfSatisfying(
            MembershipOutcome.Refused.class,
            refused -> assertThat(refused.reason()).isEqualTo(MembershipOutcome.Reason.TOO_OLD));

    learner = restartWithNewVersion(N2);
    assertThat(add(upgraded, "pear", 1)).containsExactly(1L);
    awaitCaughtUp(upgraded, learner);
    await().until(() -> raise(upgraded) instanceof MembershipOutcome.Done);
    await().until(() -> upgraded.applicationLevel() == 2);

    assertThat(add(upgraded, "PEAR", 5)).containsExactly(6L);
    awaitCaughtUp(upgraded, learner);
    RaftNode<Add, Long> replayed = restartWithNewVersion(N1);
    awaitServing(replayed);
    assertThat(SingleNodeFixture.committed(replayed.read(new Add("Pear", 1)))).isEqualTo(3);
    assertThat(SingleNodeFixture.committed(replayed.read(new Add("pear", 1)))).isEqualTo(6);
  }
}
