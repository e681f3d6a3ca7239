package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;

/// Three real hosts on the transport under test. Peers and clients reach each host only through its
/// cable. Used by the test's thread alone.
final class TransportTestCluster implements AutoCloseable {
  static final List<NodeId> HOSTS = List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));

  /// Has a replica on every host, so it keeps committing while one is away.
  static final GroupId TRIO = GroupId.of("trio");

  /// Has no replica on the first host.
  static final GroupId PAIR = GroupId.of("pair");

  static final List<GroupId> GROUPS = List.of(TRIO, PAIR);

  /// An open replica.
  record Replica(NodeId id, RaftNode<byte[], byte[]> node, ChecksumLedger ledger) {}

  private final TransportTestBase kit;
  private final Path directory;
  private final Duration patience;
  private final Map<NodeId, RaftHost> hosts = new LinkedHashMap<>();
  private final Map<NodeId, String> listenAddresses = new LinkedHashMap<>();
  private final Map<NodeId, Cable> cables = new LinkedHashMap<>();
  private final List<Replica> replicas = new ArrayList<>();

  TransportTestCluster(TransportTestBase kit, Path directory, Duration patience) {
    this.kit = kit;
    this.directory = directory;
    this.patience = patience;
  }

  static List<NodeId> members(GroupId group) {
    return group.equals(TRIO) ? HOSTS : HOSTS.subList(1, 3);
  }

  void bootstrap() throws IOException, RaftException {
    for (NodeId id : HOSTS) {
      String address = openHost(id).address();
      listenAddresses.put(id, address);
      cables.put(id, kit.proxyTo(address));
    }
    for (GroupId group : GROUPS) {
      Member[] voters =
          members(group).stream()
              .map(id -> Member.voter(id, cable(id).address()))
              .toArray(Member[]::new);
      for (NodeId id : members(group)) {
        ChecksumLedger ledger = new ChecksumLedger();
        replicas.add(
            new Replica(id, builder(id, group, ledger).bootstrap(Membership.of(voters)), ledger));
      }
    }
  }

  private RaftHost openHost(NodeId id) throws IOException, RaftException {
    RaftHost host =
        RaftHost.builder()
            .cluster(TransportTestHost.CLUSTER)
            .node(id)
            .transport(kit.create(listenAddresses.get(id)))
            .open();
    hosts.put(id, host);
    return host;
  }

  private GroupBuilder<byte[], byte[]> builder(NodeId id, GroupId group, ChecksumLedger ledger) {
    Duration electionTimeout = patience.dividedBy(20);
    // The log is short, so that a member that misses a burst needs a snapshot.
    return Objects.requireNonNull(hosts.get(id))
        .group(group, ledger)
        .commands(Codec.bytes())
        .replies(Codec.bytes())
        .directory(directory.resolve(id + "-" + group))
        .storageOptions(StorageOptions.defaults().withSegmentBytes(1 << 20))
        .snapshots(SnapshotConfig.defaults().withEveryLogBytes(4 << 20))
        .config(
            RaftConfig.builder()
                .electionTimeout(electionTimeout)
                .heartbeatInterval(electionTimeout.dividedBy(10))
                .build());
  }

  Cable cable(NodeId id) {
    return Objects.requireNonNull(cables.get(id));
  }

  List<Replica> replicas(GroupId group) {
    return replicas.stream().filter(one -> one.node().group().equals(group)).toList();
  }

  void stopHost(NodeId id) {
    replicas.removeIf(one -> one.id().equals(id));
    Objects.requireNonNull(hosts.remove(id)).close();
  }

  void startHost(NodeId id) throws IOException, RaftException {
    openHost(id);
    for (GroupId group : GROUPS) {
      if (members(group).contains(id)) {
        openReplica(id, group);
      }
    }
  }

  void closeReplica(NodeId id, GroupId group) {
    Replica replica =
        replicas(group).stream().filter(one -> one.id().equals(id)).toList().getFirst();
    replicas.remove(replica);
    replica.node().close();
  }

  void openReplica(NodeId id, GroupId group) throws RaftException {
    ChecksumLedger ledger = new ChecksumLedger();
    replicas.add(new Replica(id, builder(id, group, ledger).resume(), ledger));
  }

  /// Gives the host a new cable, and closes the old one once every replica has the new address.
  void move(NodeId id) throws IOException {
    Cable old = cable(id);
    Cable moved = kit.proxyTo(Objects.requireNonNull(listenAddresses.get(id)));
    cables.put(id, moved);
    Predicate<MembershipOutcome.Done> hasMoved =
        done ->
            done.membership().members().stream().anyMatch(m -> m.address().equals(moved.address()));
    for (GroupId group : GROUPS) {
      if (members(group).contains(id)) {
        // Forced, because the other voter of a pair is no quorum.
        retryOnLeader(
            group,
            id + " has moved",
            node -> node.admin().forced().move(id, moved.address()),
            () ->
                replicas(group).stream()
                    .allMatch(one -> hasMoved.test(result(one.node().admin().members()))));
      }
    }
    kit.close(old);
  }

  void transferLeadership(GroupId group, NodeId to) {
    retryOnLeader(
        group,
        to + " leads",
        node -> node.admin().transfer(to),
        () -> replicas(group).stream().allMatch(one -> to.equals(one.node().leader())));
  }

  /// Repeats the call on whichever replica leads, one call at a time, until the goal is reached.
  void retryOnLeader(
      GroupId group,
      String goal,
      Function<RaftNode<byte[], byte[]>, CompletableFuture<?>> call,
      BooleanSupplier isReached) {
    List<CompletableFuture<?>> pending = new ArrayList<>();
    awaitUntil(
        goal + " in group " + group,
        () -> {
          if (isReached.getAsBoolean()) {
            return true;
          }
          pending.removeIf(CompletableFuture::isDone);
          for (Replica replica : replicas(group)) {
            if (pending.isEmpty() && replica.node().isLeader()) {
              pending.add(call.apply(replica.node()));
            }
          }
          return false;
        });
  }

  <T> T result(CompletableFuture<T> call) {
    awaitUntil("a call completes", call::isDone);
    return call.join();
  }

  /// Allows for a timeout of the transport, a reconnect, an election and a snapshot in a row.
  void awaitUntil(String what, BooleanSupplier condition) {
    kit.awaitUntil(what, patience.multipliedBy(4), condition);
  }

  /// Describes each open replica on a line of its own.
  String describe() {
    StringBuilder text = new StringBuilder();
    for (Replica one : replicas) {
      CompletableFuture<String> status =
          one.node()
              .status()
              .thenApply(now ->
                  "leader=%s, applied=%s, halted=%s"
                      .formatted(now.leader(), now.lastApplied(), now.haltedBecause()))
              .exceptionally(Throwable::toString);
      kit.await(status::isDone, patience);
      text.append(
          "\n  %s of %s: %s".formatted(one.id(), one.node().group(), status.getNow("stuck")));
    }
    return text.toString();
  }

  @Override
  public void close() {
    hosts.values().forEach(RaftHost::close);
  }
}
