package io.bowline.raft.client;

import static io.bowline.raft.client.ScriptedNodes.payload;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.client.ScriptedNodes.ScriptedConnection;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Tests request batching, and that a failing codec, callback or executor affects only its own
/// call.
class RaftClientCallsTest extends RaftClientTestBase {
  @Test
  void sendsSingleRequestImmediatelyButBatchesThoseSubmittedFromCallbacks() {
    ScriptedConnection connection = connected();
    for (String text : List.of("1", "2", "3")) {
      outcomes.add(client.submit(text).thenCompose(_ -> client.submit(text + "again")));
      assertThat(connection.lastBatch()).hasSize(1);
    }
    List<ClientRequest> asked = connection.received();
    int batches = connection.batches.size();

    connection.reply(
        asked.subList(asked.size() - 3, asked.size()).stream()
            .map(request -> new ClientReply.Done(request.id(), 10, payload("")))
            .toArray(ClientReply[]::new));
    time.settle();

    assertThat(connection.batches).hasSize(batches + 1);
    assertThat(connection.lastBatch()).hasSize(3);
  }

  @Test
  void consecutiveCallsShareOneTimer() {
    ScriptedConnection connection = connected();
    int before = time.timersSet();

    for (int index = 9; index < 109; index++) {
      outcomes.add(client.submit("one at a time"));
      connection.done(connection.lastRequest(), index, "");
      time.settle();
    }

    assertThat(time.timersSet() - before).isLessThanOrEqualTo(1);
    time.advance(TIMEOUT);
    assertThat(time.pendingTaskCount()).isZero();
  }

  @Test
  void sendsQueuedRequestsAsOneBatchOnceLeaderIsConfirmed() {
    outcomes.add(client.submit("1"));
    outcomes.add(client.submit("2"));
    outcomes.add(client.query("3"));
    ScriptedConnection connection = nodes.last().open();
    assertThat(connection.received()).hasSize(1);

    connection.openSession(5);

    List<ClientRequest> batch = connection.lastBatch();
    assertThat(batch).hasSize(3);
    assertThat(batch.getFirst()).isInstanceOf(ClientRequest.Query.class);
    assertThat(batch.subList(1, 3))
        .extracting(request -> ((ClientRequest.Command) request).session())
        .containsExactly(nodes.header(5, 1, 1), nodes.header(5, 2, 1));
  }

  @Test
  void resumesSendingWhenConnectionBecomesWritable() {
    ScriptedConnection connection = connected();
    connection.full = true;
    outcomes.add(client.submit("1"));
    outcomes.add(client.submit("2"));
    int before = connection.received().size();

    connection.becomeWritable();

    assertThat(connection.received()).hasSize(before + 2);
    assertThat(connection.lastCommand().session()).isEqualTo(nodes.header(7, 3, 2));
  }

  @Test
  void idleClientHasNoTimers() {
    connected();

    time.advance(TIMEOUT);

    assertThat(time.pendingTaskCount()).isZero();
  }

  @Test
  void codecExceptionIsReportedInOutcome() {
    Codec<String> thrower =
        new Codec<>() {
          @Override
          public byte[] encode(String value) {
            throw new IllegalStateException("no encoding");
          }

          @Override
          public String decode(java.nio.ByteBuffer bytes) {
            throw new IllegalStateException("no decoding");
          }
        };
    RaftClient<String, String> encoder = builder().commands(thrower).open();
    assertThat(refusal(encoder.submit("x"))).isInstanceOf(Refusal.Invalid.class);

    RaftClient<String, String> decoder = builder().replies(thrower).open();
    CompletableFuture<Outcome<String>> command = decoder.submit("x");
    CompletableFuture<Outcome<String>> query = decoder.query("x");
    ScriptedConnection connection = nodes.last().open();
    connection.openSession(7);
    connection.done(connection.lastBatch().get(0), 7, "");
    connection.done(connection.lastBatch().get(1), 8, "");
    time.settle();

    assertThat(command.join()).isInstanceOf(Outcome.Unknown.class);
    assertThat(command.join().toString()).contains("no decoding").contains("index 8");
    assertThat(refusal(query)).isInstanceOf(Refusal.Invalid.class);
  }

  @Test
  void undecodableReplyFailsOnlyItsOwnCall() {
    RaftClient<String, String> fragile =
        builder()
            .replies(
                Codec.of(
                    _ -> new byte[0],
                    bytes -> {
                      String text = Codec.utf8().decode(bytes);
                      if (text.equals("bad")) {
                        throw new StackOverflowError("deep");
                      }
                      return text;
                    }))
            .open();
    List<CompletableFuture<Outcome<String>>> calls = new ArrayList<>();
    calls.add(fragile.submit("0"));
    ScriptedConnection connection = nodes.last().open();
    connection.openSession(7);
    connection.done(connection.lastRequest(), 8, "0");
    for (String text : List.of("1", "2", "3")) {
      calls.add(fragile.submit(text));
    }
    List<ClientRequest> asked = connection.received();
    int first = asked.size() - 3;

    connection.reply(
        new ClientReply.Done(asked.get(first).id(), 9, payload("ok")),
        new ClientReply.Done(asked.get(first + 1).id(), 10, payload("bad")),
        new ClientReply.Done(asked.get(first + 2).id(), 11, payload("fine")));
    time.settle();

    assertThat(calls.get(1))
        .isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 9, "ok"));
    assertThat(calls.get(2).join()).isInstanceOf(Outcome.Unknown.class);
    assertThat(calls.get(2).join().toString()).contains("index 10", "StackOverflowError: deep");
    assertThat(calls.get(3))
        .isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 11, "fine"));
  }

  @Test
  void deliversOutcomeWhenCallbackExecutorRejects() {
    RaftClient<String, String> refusing =
        builder()
            .callbackExecutor(_ -> {
              throw new java.util.concurrent.RejectedExecutionException("shut down");
            })
            .open();

    CompletableFuture<Outcome<String>> outcome = refusing.query("x");
    ScriptedConnection connection = nodes.last().open();
    connection.done(connection.lastRequest(), 5, "y");

    assertThat(outcome).isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 5, "y"));
  }

  @Test
  void blockingOnAFutureOfTheSameClientInsideACallbackThrows() {
    ScriptedConnection connection = connected();
    CompletableFuture<Outcome<String>> waits =
        client.submit("1").thenApply(_ -> client.submit("2").join());
    CompletableFuture<Outcome<String>> chained =
        client.submit("3").thenApply(_ -> client.query("4").thenApply(o -> o).join());
    CompletableFuture<Outcome<String>> other = client.submit("5");
    List<ClientRequest> asked = connection.received();

    asked
        .subList(asked.size() - 3, asked.size())
        .forEach(request -> connection.done(request, 9, "x"));
    time.settle();

    assertThat(waits).isCompletedExceptionally();
    assertThatThrownBy(waits::join).hasRootCauseInstanceOf(IllegalStateException.class);
    assertThat(chained).isCompletedExceptionally();
    assertThat(other).isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 9, "x"));
  }

  @Test
  void clientCanBeClosedInACallback() {
    ScriptedConnection connection = connected();
    outcomes.add(client.submit("1"));
    CompletableFuture<Void> closes = outcomes.getFirst().thenRun(client::close);
    CompletableFuture<Outcome<String>> pending = client.submit("2");
    List<ClientRequest> asked = connection.received();

    connection.done(asked.get(asked.size() - 2), 9, "x");
    time.settle();

    assertThat(closes).isCompleted();
    assertThat(pending.join()).isInstanceOf(Outcome.Unknown.class);
    assertThat(connection.lastRequest()).isInstanceOf(ClientRequest.CloseSession.class);
  }

  @Test
  void submitAndWaitInCallbackThrows() {
    ScriptedConnection connection = connected();
    CompletableFuture<Outcome<String>> outcome =
        client
            .submit("x")
            .thenApply(_ -> {
              try {
                return client.submitAndWait("y");
              } catch (InterruptedException e) {
                throw new AssertionError(e);
              }
            });

    connection.done(connection.lastRequest(), 9, "");
    time.settle();

    assertThat(outcome).isCompletedExceptionally();
    assertThatThrownBy(outcome::join).hasMessageContaining("use the asynchronous submit or query");
  }
}
