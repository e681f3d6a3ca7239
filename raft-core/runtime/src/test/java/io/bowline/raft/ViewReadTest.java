package io.bowline.raft;

import static io.bowline.raft.OneNodeGroups.SINGLE_MEMBER;
import static io.bowline.raft.OneNodeGroups.awaitServing;
import static io.bowline.raft.OneNodeGroups.committed;
import static io.bowline.raft.OneNodeGroups.outcome;
import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.runtime.request.ReplyBuffer;
import io.bowline.raft.transport.ClientHandshakes;
import io.bowline.raft.transport.TransportHandler;
import io.bowline.raft.watch.WatchProtocol;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests reads on a view with real threads, whose handlers block until the test releases them.
class ViewReadTest {
  private static final QueryType<String, Long> COUNT =
      QueryType.of("count", Codec.utf8(), Codec.int64())
          .waitingOn(_ -> "", (_, sum) -> sum >= 1_000);

  private final CountDownLatch release = new CountDownLatch(1);
  private final CompletableFuture<BooleanSupplier> cancelled = new CompletableFuture<>();
  private final AtomicInteger openViews = new AtomicInteger();
  private volatile boolean failsToOpen;
  private OneNodeGroups groups;
  private RaftNode<String, Long> node;

  private final class View implements AutoCloseable {
    final long count;

    View(long count) {
      if (failsToOpen) {
        throw new IllegalStateException("no view today");
      }
      this.count = count;
      openViews.incrementAndGet();
    }

    @Override
    public void close() {
      openViews.decrementAndGet();
    }
  }

  private final class Counter implements QueryableStateMachine<String, Long> {
    private long count;

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        batch.signal("count");
        batch.reply(++count);
      }
    }

    @Override
    public List<QueryType.Handler<?, ?>> queryHandlers() {
      return List.of(
          COUNT.handledOnView(
              () -> new View(count),
              (view, request, isCancelled) -> {
                cancelled.complete(isCancelled);
                release.await();
                return view.count + Long.parseLong(request);
              }));
    }
  }

  @BeforeEach
  void openNode(@TempDir Path directory) throws Exception {
    groups = new OneNodeGroups(directory);
    node =
        awaitServing(
            groups
                .host(_ -> {})
                .group(GroupId.of("g"), new Counter())
                .commands(Codec.utf8())
                .replies(Codec.int64())
                .config(OneNodeGroups.CONFIG)
                .directory(directory.resolve("g"))
                .bootstrap(SINGLE_MEMBER));
  }

  @AfterEach
  void closeNode() {
    release.countDown();
    groups.close();
    assertThat(openViews).hasValue(0);
  }

  private CompletableFuture<Outcome<Long>> read(String request) {
    return node.read(COUNT, request, ReadMode.linearizable(), Duration.ofMinutes(1));
  }

  private static void eventually(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(2)).until(condition);
  }

  @Test
  void writesContinueWhileAReadSeesTheEarlierState() {
    long before = committed(node.propose("x"));
    CompletableFuture<Outcome<Long>> read = read("0");
    eventually(cancelled::isDone);

    assertThat(committed(node.propose("x"))).isEqualTo(before + 1);
    release.countDown();

    assertThat(committed(read)).isEqualTo(before);
  }

  @Test
  void readsBeyondSixteenWaitForAView() {
    List<CompletableFuture<Outcome<Long>>> reads = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      reads.add(read("0"));
    }
    eventually(() -> openViews.get() == 16);

    committed(node.propose("x"));
    assertThat(openViews).hasValue(16);
    assertThat(reads).noneMatch(CompletableFuture::isDone);

    release.countDown();
    reads.forEach(OneNodeGroups::committed);
  }

  @Test
  void readIsRefusedIfTooManyWaitForAView() {
    List<CompletableFuture<Outcome<Long>>> reads = new ArrayList<>();
    for (int i = 0; i < 16; i++) {
      reads.add(read("0"));
    }
    eventually(() -> openViews.get() == 16);
    for (int i = 0; i < 1024; i++) {
      reads.add(read("0"));
    }

    assertThat(read("0").join().toString()).contains("Overloaded", "open views");

    release.countDown();
    reads.forEach(OneNodeGroups::committed);
  }

  @Test
  void watchRunsOnAViewAndSeesASignalFromWhileItRan() {
    long before = committed(node.propose("x"));
    CompletableFuture<Outcome<Long>> watch =
        node.await(
            COUNT.waitingOn(_ -> "", (_, count) -> count > before), "0", Duration.ofMinutes(5));
    eventually(cancelled::isDone);

    committed(node.propose("x"));
    release.countDown();

    assertThat(committed(watch)).isEqualTo(before + 1);
  }

  @Test
  void clientsWatchOnAViewIsRegisteredFirstAndOnlyWhileItWaits() throws Exception {
    Client client = new Client();
    long minute = Duration.ofMinutes(1).toNanos();
    client.watch("1000", minute);
    eventually(cancelled::isDone);
    assertThat(node.runtime().watches().hasRegistrations()).isTrue();
    release.countDown();
    assertThat(client.nextReply()).isNotEqualTo(WatchProtocol.REGISTERED);
    assertThat(node.runtime().watches().hasRegistrations()).isFalse();

    client.watch("0", minute);
    assertThat(client.nextReply()).isEqualTo(WatchProtocol.REGISTERED);
    client.watch("1000", minute);
    assertThat(client.nextReply()).isNotEqualTo(WatchProtocol.REGISTERED);
    assertThat(node.runtime().watches().hasRegistrations()).isTrue();

    client.watch("0", WatchProtocol.RELEASE_WAIT_NANOS);
    assertThat(client.nextReply()).isEqualTo(WatchProtocol.REGISTERED);
    assertThat(node.runtime().watches().hasRegistrations()).isFalse();
  }

  private final class Client implements TransportHandler.ReplySink {
    private final ClientHandshakes handshakes = new ClientHandshakes();
    private final BlockingQueue<ClientReply> received = new LinkedBlockingQueue<>();

    void watch(String offset, long waitNanos) {
      Payload query = Payload.of(COUNT.requests().encode(offset));
      Payload watch = WatchProtocol.encode(new WatchProtocol.Request(waitNanos, "", query));
      long timeout = Duration.ofMinutes(1).toNanos();
      handshakes.record(node.group(), Objects.requireNonNull(node.runtime().bootstrapId()));
      node.handleClientRequests(
          List.of(
              new ClientRequest.Query(1, node.group(), timeout, watch, ReadMode.linearizable())),
          handshakes,
          new ReplyBuffer(this));
    }

    Payload nextReply() throws InterruptedException {
      ClientReply.Done done = (ClientReply.Done) received.take();
      return done.isUnsolicited() ? nextReply() : done.reply();
    }

    @Override
    public void reply(List<ClientReply> replies) {
      received.addAll(replies);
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
  void deadlineCancelsTheHandlerButLeavesItsViewOpen() {
    CompletableFuture<Outcome<Long>> read =
        node.read(COUNT, "0", ReadMode.linearizable(), Duration.ofMillis(400));

    assertThat(outcome(read)).asString().contains("TimedOut");
    // On a very slow machine, the read expires before its handler starts.
    if (cancelled.isDone()) {
      assertThat(cancelled.join().getAsBoolean()).isTrue();
      assertThat(openViews).hasValue(1);
    }
  }

  @Test
  void cancellingTheFutureCancelsTheHandler() {
    CompletableFuture<Outcome<Long>> read = read("0");
    eventually(cancelled::isDone);
    assertThat(cancelled.join().getAsBoolean()).isFalse();

    read.cancel(false);

    assertThat(cancelled.join().getAsBoolean()).isTrue();
  }

  @Test
  void closeCancelsTheHandlerAndWaitsForIt() {
    CompletableFuture<Outcome<Long>> read = read("0");
    eventually(cancelled::isDone);

    CompletableFuture<?> closed = node.closeAsync();
    assertThat(outcome(read)).asString().contains("Closed");
    eventually(() -> node.unclosed().orElseThrow().contains("has not returned"));
    assertThat(cancelled.join().getAsBoolean()).isTrue();
    assertThat(openViews).hasValue(1);

    release.countDown();
    eventually(closed::isDone);
  }

  @Test
  void failureOfTheOpenerOrTheHandlerRefusesOnlyThatRead() {
    release.countDown();
    assertThat(outcome(read("no number"))).asString().contains("Invalid", "NumberFormatException");

    failsToOpen = true;
    assertThat(outcome(read("0"))).asString().contains("Invalid", "IllegalStateException");

    failsToOpen = false;
    assertThat(outcome(read("0")).hasReply()).isTrue();
  }
}
