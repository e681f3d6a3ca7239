package io.bowline.raft.client;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.LogCapture;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests on real threads that application code cannot keep a call from ending.
class RaftClientDeadlineTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final CompletableFuture<Boolean> released = new CompletableFuture<>();
  private final EchoNode node = new EchoNode();
  private final List<RaftClient<String, String>> clients = new ArrayList<>();

  @AfterEach
  void close() {
    released.complete(true);
    clients.forEach(RaftClient::close);
    node.close();
  }

  /// Opens a client whose node never answers, unless `settings` replaces the transport.
  private RaftClient<String, String> open(
      UnaryOperator<RaftClientBuilder<String, String>> settings) {
    RaftClientBuilder<String, String> builder =
        RaftClient.builder()
            .commands(Codec.utf8())
            .replies(Codec.utf8())
            .group(GroupId.of("g"))
            .addresses(List.of("a"))
            .transport(new ScriptedNodes())
            .timeout(Duration.ofMillis(200));
    RaftClient<String, String> client = settings.apply(builder).open();
    clients.add(client);
    return client;
  }

  /// Submits a command whose callback blocks, and returns a future for the callback's start.
  private CompletableFuture<Boolean> submitAndBlock(RaftClient<String, String> client) {
    CompletableFuture<Boolean> started = new CompletableFuture<>();
    Thread caller = Thread.currentThread();
    var _ =
        client
            .submit("x")
            .thenRun(() -> {
              started.complete(true);
              if (Thread.currentThread() != caller) {
                released.join();
              }
            });
    return started;
  }

  private static void assertAllEnd(List<CompletableFuture<?>> calls) {
    assertThat(CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new)))
        .succeedsWithin(PATIENCE);
  }

  @Test
  void blockedCallbacksOfManyClientsDoNotStopTheOthers() {
    List<CompletableFuture<?>> calls = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      calls.add(submitAndBlock(open(builder -> builder)));
    }

    assertAllEnd(calls);
  }

  @Test
  void everyCallEndsAlthoughEveryCallbackBlocks() {
    RaftClient<String, String> client = open(builder -> builder);
    List<CompletableFuture<?>> calls = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      calls.add(submitAndBlock(client));
    }

    assertAllEnd(calls);
  }

  @Test
  void twelveBlockedCallbacksDoNotHoldALaterCallUntilItsDeadline() {
    RaftClient<String, String> client =
        open(builder ->
            builder
                .transport(node)
                .timeout(Duration.ofHours(1))
                .attemptTimeout(Duration.ofHours(1)));
    AtomicInteger blocked = new AtomicInteger();
    Thread caller = Thread.currentThread();
    while (blocked.get() < 12) {
      CompletableFuture<Boolean> started = new CompletableFuture<>();
      var _ =
          client
              .submit("x")
              .thenRun(() -> {
                if (Thread.currentThread() == caller) {
                  started.complete(false);
                } else {
                  blocked.incrementAndGet();
                  started.complete(true);
                  released.join();
                }
              });
      assertThat(started).succeedsWithin(PATIENCE);
    }

    assertThat(client.submit("later")).succeedsWithin(PATIENCE);
  }

  @Test
  void callsEndWhenTheExecutorIsDirectDropsTasksOrBlocks() {
    List<CompletableFuture<?>> calls = new ArrayList<>();
    for (Executor executor : List.<Executor>of(Runnable::run, _ -> {}, _ -> released.join())) {
      RaftClient<String, String> client = open(builder -> builder.callbackExecutor(executor));
      calls.add(submitAndBlock(client));
      calls.add(submitAndBlock(client));
    }

    assertAllEnd(calls);
  }

  @Test
  void executorIsUsedAgainAfterItDroppedOneTask() {
    AtomicInteger tasks = new AtomicInteger();
    Executor dropsFirst =
        task -> {
          if (tasks.incrementAndGet() > 1) {
            task.run();
          }
        };
    RaftClient<String, String> client = open(builder -> builder.callbackExecutor(dropsFirst));

    await().atMost(PATIENCE).until(() -> client.submit("x").join() != null && tasks.get() > 1);
  }

  @Test
  void blockedCallbackIsLoggedWithItsStack() {
    try (LogCapture log = new LogCapture()) {
      // A client logs one stack a minute, which on a busy machine may be that of a paused thread.
      await()
          .atMost(PATIENCE)
          .until(() -> {
            RaftClient<String, String> client = open(builder -> builder);
            submitAndBlock(client).join();
            submitAndBlock(client).join();
            return log.hasStackThrough("submitAndBlock");
          });
    }
  }

  @Test
  void outcomeOfAClosedClientIsDeliveredAlthoughItsExecutorDropsTasks() {
    RaftClient<String, String> client = open(builder -> builder.callbackExecutor(_ -> {}));
    CompletableFuture<Outcome<String>> call = client.submit("x");

    client.close();

    assertThat(call).succeedsWithin(PATIENCE);
  }

  private RaftClient<String, String> openWithDecoder(Duration timeout, Runnable onBadReply) {
    Codec<String> codec =
        Codec.of(
            Codec.utf8()::encode,
            bytes -> {
              String text = Codec.utf8().decode(bytes);
              if (text.equals("bad")) {
                onBadReply.run();
              }
              return text;
            });
    return open(
        builder -> builder.transport(node).replies(codec).timeout(timeout).attemptTimeout(timeout));
  }

  @Test
  void callEndsWhileItsReplyCodecBlocks() {
    RaftClient<String, String> client = openWithDecoder(Duration.ofMillis(300), released::join);

    assertThat(client.submit("bad"))
        .succeedsWithin(PATIENCE)
        .matches(outcome -> !outcome.hasReply());
  }

  @Test
  void blockedCodecOfAWaitingCallerDelaysNoOtherCall() {
    CompletableFuture<Boolean> decoding = new CompletableFuture<>();
    RaftClient<String, String> client =
        openWithDecoder(
            PATIENCE.multipliedBy(2),
            () -> {
              decoding.complete(true);
              released.join();
            });
    new Thread(new FutureTask<>(() -> client.submitAndWait("bad"))).start();
    assertThat(decoding).succeedsWithin(PATIENCE);

    assertThat(client.submit("good")).succeedsWithin(PATIENCE).matches(Outcome::hasReply);
  }

  @Test
  void checkedExceptionFromTheReplyCodecEndsTheCall() {
    RaftClient<String, String> client =
        openWithDecoder(
            PATIENCE.multipliedBy(2), () -> throwUnchecked(new IOException("truncated")));

    assertThat(client.submit("bad")).succeedsWithin(PATIENCE).asString().contains("truncated");
  }

  @SuppressWarnings("unchecked") // imitates a language without checked exceptions
  private static <T extends Throwable> void throwUnchecked(Throwable thrown) throws T {
    throw (T) thrown;
  }
}
