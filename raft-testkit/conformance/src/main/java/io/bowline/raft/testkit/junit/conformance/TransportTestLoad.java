package io.bowline.raft.testkit.junit.conformance;

import static io.bowline.raft.testkit.junit.conformance.TransportTestCluster.GROUPS;
import static io.bowline.raft.testkit.junit.conformance.TransportTestCluster.TRIO;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.junit.conformance.TransportTestCluster.Replica;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Sends commands and queries to a [TransportTestCluster], and checks their replies and the
/// replicas' states. Used by the test's thread alone.
final class TransportTestLoad implements AutoCloseable {
  private static final int MAX_CALL_BYTES = 512 << 10;

  // These exceed the usual limits on one connection's requests and on a host's connections, so
  // that a transport which never returns such capacity runs out of it.
  private static final int FLOOD_QUERIES = 20_000;
  private static final int SHORT_LIVED_CLIENTS = 600;

  private enum Kind {
    /// A command proposed on a replica, which a change of leader may fail.
    PROPOSAL,
    /// A client's command, which the client retries until it commits.
    COMMAND,
    /// A client's query, which the client retries likewise.
    QUERY
  }

  private record Acknowledgement(GroupId group, long checksum) {}

  private record Call(
      Kind kind, GroupId group, ByteBuffer sent, CompletableFuture<Outcome<byte[]>> outcome) {}

  private final TransportTestCluster cluster;
  private final @Nullable ClientTransport clientTransport;
  private final Prng random;
  private final Map<GroupId, RaftClient<byte[], byte[]>> clients = new LinkedHashMap<>();
  private final List<Call> calls = new ArrayList<>();
  private final List<Acknowledgement> acknowledged = new ArrayList<>();
  private int sequence;

  /// Without a client transport, the load consists of proposals alone.
  TransportTestLoad(
      TransportTestCluster cluster, @Nullable ClientTransport clientTransport, Prng random) {
    this.cluster = cluster;
    this.clientTransport = clientTransport;
    this.random = random;
    if (clientTransport != null) {
      for (GroupId group : GROUPS) {
        List<NodeId> members = TransportTestCluster.members(group);
        clients.put(group, clientBuilder(clientTransport, group, members).open());
      }
    }
  }

  private RaftClientBuilder<byte[], byte[]> clientBuilder(
      ClientTransport transport, GroupId group, List<NodeId> hosts) {
    return RaftClient.builder()
        .cluster(TransportTestHost.CLUSTER)
        .group(group)
        .commands(Codec.bytes())
        .replies(Codec.bytes())
        .transport(transport)
        .addresses(hosts.stream().map(id -> cluster.cable(id).address()).toList())
        .timeout(Duration.ofDays(1)) // The cluster's timeout applies instead.
        .maxInFlight(2 * FLOOD_QUERIES);
  }

  private byte[] nextPayload(long bytes) {
    byte[] payload = TestEntries.payload(++sequence, 1, (int) bytes);
    ByteBuffer.wrap(payload).putInt(sequence);
    return payload;
  }

  private byte[] nextPayload() {
    return nextPayload(random.logUniform(Integer.BYTES, MAX_CALL_BYTES));
  }

  private CompletableFuture<Outcome<byte[]>> track(
      Kind kind, GroupId group, byte[] sent, CompletableFuture<Outcome<byte[]>> outcome) {
    calls.add(new Call(kind, group, ByteBuffer.wrap(sent), outcome));
    return outcome;
  }

  private void propose(GroupId group, byte[] command) {
    for (Replica replica : cluster.replicas(group)) {
      if (replica.node().isLeader()) {
        var _ = track(Kind.PROPOSAL, group, command, replica.node().propose(command));
        return;
      }
    }
  }

  /// Starts one call of each kind in each group, with random sizes.
  void sendMixedCalls() {
    GROUPS.forEach(group -> propose(group, nextPayload()));
    clients.forEach((group, client) -> {
      byte[] command = nextPayload();
      byte[] query = nextPayload();
      ReadMode mode = random.nextBoolean() ? ReadMode.linearizable() : ReadMode.anyMember();
      var _ = track(Kind.COMMAND, group, command, client.submit(command));
      var _ = track(Kind.QUERY, group, query, client.query(query, mode));
    });
  }

  /// Proposes large commands of this total size at once, to the group that has three members.
  void sendBurst(int bytes) {
    for (int sent = 0; sent < bytes; sent += MAX_CALL_BYTES) {
      propose(TRIO, nextPayload(MAX_CALL_BYTES));
    }
  }

  /// Sends many queries over one connection, and then opens many connections to the host in turn.
  void floodWithClients(NodeId host) {
    if (clientTransport == null) {
      return;
    }
    for (int i = 0; i <= SHORT_LIVED_CLIENTS; i++) {
      try (RaftClient<byte[], byte[]> client =
          clientBuilder(clientTransport, TRIO, List.of(host))
              .configuredAddressesOnly(true)
              .open()) {
        for (int left = i == 0 ? FLOOD_QUERIES : 1; left > 0; left--) {
          byte[] query = nextPayload(Integer.BYTES);
          var _ = track(Kind.QUERY, TRIO, query, client.query(query, ReadMode.anyMember()));
        }
        awaitReplies();
      }
    }
  }

  /// Waits until every call has completed, and checks the replies.
  void awaitReplies() {
    cluster.awaitUntil(
        "every call has a reply", () -> calls.stream().allMatch(call -> call.outcome().isDone()));
    for (Call call : calls) {
      Outcome<byte[]> outcome = call.outcome().join();
      if (outcome instanceof Outcome.Committed<byte[]> committed) {
        assertArrayEquals(call.sent().array(), committed.reply(), "the bytes of a reply");
        if (call.kind() != Kind.QUERY) {
          long checksum = ChecksumLedger.checksum(call.sent().array());
          acknowledged.add(new Acknowledgement(call.group(), checksum));
        }
      } else {
        assertEquals(Kind.PROPOSAL, call.kind(), () -> "a client's call ended as " + outcome);
      }
    }
    calls.clear();
  }

  /// Commits a command, and waits until every member has applied it and can serve a read.
  void awaitCaughtUp(GroupId group) {
    List<CompletableFuture<Outcome<byte[]>>> attempts = new ArrayList<>();
    cluster.retryOnLeader(
        group,
        "a command commits",
        node -> {
          byte[] command = nextPayload();
          attempts.add(track(Kind.PROPOSAL, group, command, node.propose(command)));
          return attempts.getLast();
        },
        () -> attempts.stream().anyMatch(one -> one.getNow(null) instanceof Outcome.Committed));
    for (Replica replica : cluster.replicas(group)) {
      // A follower asks the leader for the read's index, on a stream that the follower dialled.
      cluster.awaitUntil(
          replica.id() + " catches up in group " + group,
          () ->
              cluster.result(replica.node().read(new byte[0], ReadMode.anyMember()))
                  instanceof Outcome.Committed);
    }
  }

  /// Checks that the replicas are equal, and that they hold each acknowledged command once.
  void checkStates(GroupId group) {
    awaitReplies();
    List<Replica> replicas = cluster.replicas(group);
    cluster.awaitUntil(
        "the replicas of group " + group + " are equal",
        () -> replicas.stream().map(one -> one.ledger().checksums()).distinct().count() == 1);
    List<Long> applied = replicas.getFirst().ledger().checksums();
    Set<Long> distinct = new HashSet<>(applied);
    assertEquals(distinct.size(), applied.size(), "a command was applied twice");
    for (Acknowledgement one : acknowledged) {
      assertTrue(
          !one.group().equals(group) || distinct.contains(one.checksum()),
          "an acknowledged command is missing or altered");
    }
  }

  @Override
  public void close() {
    clients.values().forEach(RaftClient::close);
  }
}
