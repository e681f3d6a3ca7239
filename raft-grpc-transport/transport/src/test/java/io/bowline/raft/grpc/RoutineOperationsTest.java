package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.GroupsOutcome;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.TransferOutcome;
import io.bowline.raft.storage.StorageOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Checks that three healthy hosts log no warning, using gRPC and real disks.
@Tag("slow")
@Timeout(120)
class RoutineOperationsTest {
  private static final GroupId MAIN = GroupId.of("main");
  private static final List<NodeId> IDS =
      List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));

  /// The long timeout keeps a busy test machine from counting as a stalled disk.
  private static final RaftConfig CONFIG =
      RaftConfig.builder().electionTimeout(Duration.ofSeconds(4)).build();

  @TempDir Path directory;
  private final Map<NodeId, RaftHost> hosts = new TreeMap<>();

  private static final class IdleStateMachine implements StateMachine<String, Long> {
    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        batch.reply(batch.index());
      }
    }

    @Override
    public Long query(String any) {
      return 0L;
    }
  }

  @AfterEach
  void stop() {
    hosts.values().parallelStream().forEach(RaftHost::close);
  }

  @Test
  void creatingDestroyingRestartingTransferringAndRemovingLogNoWarning() throws RaftException {
    try (CapturedWarnings warnings = new CapturedWarnings("io.bowline")) {
      for (NodeId id : IDS) {
        open(id, "127.0.0.1:0");
      }
      Membership members =
          Membership.of(
              IDS.stream()
                  .map(id -> Member.voter(id, hosts.get(id).address()))
                  .toArray(Member[]::new));
      for (NodeId id : IDS) {
        describe(hosts.get(id), MAIN).storage(storage(id).place(MAIN)).bootstrap(members);
      }
      List<GroupId> groups = IntStream.range(0, 100).mapToObj(i -> GroupId.of("g" + i)).toList();
      forAll(groups, group -> admin().create(group, members));
      awaitServing();

      for (NodeId id : IDS) {
        restart(id, warnings);
      }
      assertThat(leader(MAIN).admin().transfer(follower()).join())
          .isInstanceOf(TransferOutcome.Done.class);
      forAll(groups, group -> admin().destroy(group, bootstrapId(group), IDS));
      NodeId removed = follower();
      assertThat(leader(MAIN).admin().remove(removed).join())
          .isInstanceOf(MembershipOutcome.Done.class);
      await().until(() -> !isServing(hosts.get(removed).groups().get(MAIN)));

      assertThat(warnings.containing()).filteredOn(line -> !line.contains("without TLS")).isEmpty();
    }
  }

  private static void forAll(
      List<GroupId> groups, Function<GroupId, CompletableFuture<GroupsOutcome<NodeId>>> call) {
    groups.stream()
        .map(call)
        .toList()
        .forEach(outcome -> assertThat(outcome.join().problems()).isEmpty());
  }

  private FoundingId bootstrapId(GroupId group) {
    return hosts.get(IDS.getFirst()).groups().get(group).status().join().founding().founding();
  }

  private void open(NodeId id, String address) throws RaftException {
    hosts.put(
        id,
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(id)
            .transport(GrpcTransport.builder().plaintext().listen(address).build())
            .open());
  }

  private HostDirectory storage(NodeId id) throws RaftException {
    return hosts
        .get(id)
        .directory(directory.resolve(id.value()), StorageOptions.defaults(), this::describe);
  }

  private GroupBuilder<?, ?> describe(RaftHost host, GroupId group) {
    return host.group(group, new IdleStateMachine())
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .config(CONFIG);
  }

  private void restart(NodeId id, CapturedWarnings warnings) throws RaftException {
    String address = hosts.get(id).address();
    hosts.get(id).close();
    // The peers try to reconnect several times meanwhile.
    await()
        .during(Duration.ofMillis(300))
        .untilAsserted(() -> assertThat(warnings.containing("peer gone")).isEmpty());
    open(id, address);
    assertThat(storage(id).resumeAll(_ -> {}).join().problems()).isEmpty();
    awaitServing();
  }

  private void awaitServing() {
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() ->
            hosts.values().stream()
                .flatMap(host -> host.groups().values().stream())
                .allMatch(RoutineOperationsTest::isServing));
  }

  private static boolean isServing(RaftNode<?, ?> node) {
    return node.status().join().service().trouble().isEmpty();
  }

  private GroupAdmin admin() {
    return hosts.get(IDS.getFirst()).groups().get(MAIN).admin().groups();
  }

  private NodeId follower() {
    return IDS.stream()
        .filter(id -> !hosts.get(id).groups().get(MAIN).isLeader())
        .findFirst()
        .orElseThrow();
  }

  private RaftNode<?, ?> leader(GroupId group) {
    return await()
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofSeconds(60))
        .until(
            () ->
                hosts.values().stream()
                    .<RaftNode<?, ?>>map(host -> host.groups().get(group))
                    .filter(RaftNode::isLeader)
                    .findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }
}
