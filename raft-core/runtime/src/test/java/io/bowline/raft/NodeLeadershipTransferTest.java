package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Outcome.Committed;
import io.bowline.raft.model.Outcome.NotCommitted;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.TransferOutcome;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.runtime.request.ReplyBuffer;
import io.bowline.raft.transport.ClientHandshakes;
import io.bowline.raft.transport.TransportHandler.ReplySink;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests explicit leadership transfers and the transfer on leader shutdown, using real threads.
class NodeLeadershipTransferTest extends ThreeHostsTestBase {

  private static List<CompletableFuture<Outcome<Long>>> propose(RaftNode<String, Long> at) {
    return IntStream.range(0, 100).mapToObj(_ -> at.propose("more")).toList();
  }

  @Test
  void proposalsDuringTransferAreCommittedOrRedirected() {
    RaftNode<String, Long> old = hosts.node(hosts.leader());
    NodeId next = hosts.follower();
    List<CompletableFuture<Outcome<Long>>> calls = new ArrayList<>(propose(old));

    CompletableFuture<TransferOutcome> transfer = old.admin().transfer(next);
    calls.addAll(propose(old));

    assertThat(awaitResult(transfer))
        .isInstanceOfSatisfying(
            TransferOutcome.Done.class, done -> assertThat(done.leader()).isEqualTo(next));
    Outcome<Long> elsewhere = new NotCommitted<>(new Refusal.NotLeader(), next);
    List<Outcome<Long>> outcomes = calls.stream().map(ThreeHostsTestBase::awaitResult).toList();
    assertThat(outcomes)
        .contains(elsewhere)
        .allMatch(one -> one instanceof Committed || one.equals(elsewhere));
    assertThat(hosts.commit("last"))
        .isEqualTo(2 + outcomes.stream().filter(Committed.class::isInstance).count());
  }

  @Test
  void proposalsQueuedDuringTransferCommitAfterItIsAbandoned() {
    RaftNode<String, Long> old = hosts.node(hosts.leader());
    NodeId cut = hosts.follower();
    hosts.network.isolate(cut);
    awaitResult(old.propose("what it lacks"));

    CompletableFuture<TransferOutcome> transfer = old.admin().transfer(cut);
    List<CompletableFuture<Outcome<Long>>> calls = propose(old);

    StableLeader.advanceUntil(hosts.clock(StableLeader.LEADER), old, transfer::isDone);
    assertThat(awaitResult(transfer)).isInstanceOf(TransferOutcome.Refused.class);
    assertThat(calls.stream().map(call -> ((Committed<Long>) awaitResult(call)).reply()))
        .isSorted();
  }

  @Test
  void closingLeaderReportsUnhealthyThenTransfersLeadership() {
    NodeId old = hosts.leader();
    List<CompletableFuture<Outcome<Long>>> calls = propose(hosts.node(old));
    awaitResult(calls.getFirst());

    hosts.close(old);

    assertThat(ThreeNodeFixture.IDS)
        .as("a successor is elected by the time close returns")
        .anyMatch(id -> id.equals(hosts.node(id).leader()));
    assertThat(calls).noneMatch(call -> awaitResult(call) instanceof Outcome.Unknown);
    await().untilAsserted(() -> assertThat(hosts.events(old)).endsWith("does not serve", "lost"));
    assertThat(awaitResult(hosts.node(old).admin().transfer()))
        .isInstanceOfSatisfying(
            TransferOutcome.Refused.class,
            no -> assertThat(no.reason()).isEqualTo(TransferOutcome.Reason.NOT_SERVED));
  }

  @Test
  void closingLeaderLingersToRedirectClients() {
    NodeId old = hosts.leader();
    ClientHandshakes connection = new ClientHandshakes();
    ReplySink client =
        new ReplySink() {
          @Override
          public void reply(List<ClientReply> replies) {}

          @Override
          public Refusal checkCapacity() {
            return null;
          }

          @Override
          public ClientHandshakes handshakes() {
            return connection;
          }
        };
    ClientRequest greet =
        new ClientRequest.Greet(1, hosts.node(old).group(), SECONDS.toNanos(5), null);
    hosts.node(old).handleClientRequests(List.of(greet), connection, new ReplyBuffer(client));
    Duration linger = StableLeader.ELECTION_TIMEOUT.dividedBy(10);
    CompletableFuture<Boolean> closed = closeInBackground(old);
    await().until(() -> hosts.node(old).leader(), leader -> leader != null && !leader.equals(old));

    await().during(Duration.ofMillis(100)).until(() -> !closed.isDone());
    advanceUntilClosed(old, closed, linger.dividedBy(2));
  }

  @Test
  void isolatedLeaderStillCloses() {
    NodeId old = hosts.leader();
    hosts.network.isolate(old);
    CompletableFuture<Outcome<Long>> call = hosts.node(old).propose("never committed");

    advanceUntilClosed(old, closeInBackground(old), StableLeader.ELECTION_TIMEOUT.dividedBy(2));
    assertThat(awaitResult(call)).isNotInstanceOf(Committed.class);
  }

  private CompletableFuture<Boolean> closeInBackground(NodeId id) {
    return CompletableFuture.supplyAsync(() -> hosts.node(id).close(Duration.ofDays(365)));
  }

  private void advanceUntilClosed(NodeId id, CompletableFuture<Boolean> closed, Duration step) {
    await()
        .until(() -> {
          hosts.clock(id).advance(step);
          return closed.isDone();
        });
    assertThat(closed).isCompletedWithValue(true);
  }
}
