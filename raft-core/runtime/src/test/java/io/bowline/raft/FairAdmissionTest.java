package io.bowline.raft;

import static io.bowline.raft.SingleNodeFixture.committed;
import static io.bowline.raft.SingleNodeFixture.config;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.runtime.request.ReplyBuffer;
import io.bowline.raft.transport.ClientHandshakes;
import io.bowline.raft.transport.TransportHandler.ReplySink;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

/// Tests that a client that floods an overloaded node cannot starve another client.
class FairAdmissionTest {
  private static final long TIMEOUT = SECONDS.toNanos(30);

  /// A fake client connection with an open session.
  private static final class Client implements ReplySink {
    private final RaftNode<String, Long> node;
    private final ClientHandshakes handshakes = new ClientHandshakes();
    private final Map<Long, CompletableFuture<ClientReply>> answers = new ConcurrentHashMap<>();
    private final SessionKey key;
    private final long session;
    private long next = 3;

    Client(RaftNode<String, Long> node, long name) {
      this.node = node;
      this.key = new SessionKey(name, name);
      send(
          List.of(
              new ClientRequest.Greet(1, node.group(), TIMEOUT, null),
              new ClientRequest.OpenSession(2, node.group(), TIMEOUT, key)));
      this.session = ((ClientReply.Done) answer(2).join()).index();
    }

    List<CompletableFuture<ClientReply>> submit(int count) {
      List<ClientRequest> batch = new ArrayList<>();
      for (long first = next; next < first + count; next++) {
        SessionHeader header = new SessionHeader(session, key, next, first);
        batch.add(
            new ClientRequest.Command(
                next, node.group(), TIMEOUT, header, Payload.of("x".getBytes(UTF_8))));
      }
      send(batch);
      return batch.stream().map(request -> answer(request.id())).toList();
    }

    private void send(List<ClientRequest> batch) {
      ReplyBuffer buffer = new ReplyBuffer(this);
      node.handleClientRequests(batch, handshakes, buffer);
      buffer.flush();
    }

    private CompletableFuture<ClientReply> answer(long id) {
      return answers.computeIfAbsent(id, _ -> new CompletableFuture<>());
    }

    @Override
    public void reply(List<ClientReply> replies) {
      replies.forEach(reply -> answer(reply.id()).complete(reply));
    }

    @Override
    public Refusal checkCapacity() {
      return null;
    }

    @Override
    public ClientHandshakes handshakes() {
      return handshakes;
    }
  }

  @Test
  void lowTrafficClientIsRefusedAtMostOnceWhileAnotherFloodsTheNode() throws Exception {
    RaftConfig config = config().maxPendingProposals(100).build();
    Semaphore stopped = new Semaphore(0);
    Semaphore resume = new Semaphore(0);
    try (SingleNodeFixture one = new SingleNodeFixture(config)) {
      one.machine.setHook(
          "apply stop",
          () -> {
            stopped.release();
            resume.acquireUninterruptibly();
          });
      Client flooder = new Client(one.node, 1);
      Client lightClient = new Client(one.node, 2);
      List<ClientReply> lightReplies = new ArrayList<>();

      for (int round = 0; round < 6; round++) {
        CompletableFuture<Outcome<Long>> stop = one.node.propose("stop");
        stopped.acquire();
        List<CompletableFuture<ClientReply>> flood = flooder.submit(300);
        CompletableFuture<ClientReply> lightRequest = lightClient.submit(1).getFirst();
        resume.release();

        committed(stop);
        lightReplies.add(lightRequest.join());
        assertThat(
                flood.stream()
                    .map(CompletableFuture::join)
                    .filter(ClientReply.Done.class::isInstance))
            .hasSizeLessThan(100);
      }

      assertThat(lightReplies.subList(1, 6)).allMatch(ClientReply.Done.class::isInstance);
    }
  }
}
