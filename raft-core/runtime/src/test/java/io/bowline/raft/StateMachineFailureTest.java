package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static io.bowline.raft.SingleNodeFixture.committed;
import static io.bowline.raft.SingleNodeFixture.outcome;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Injects each kind of failure into the state machine, the codecs and callbacks. A failure must
/// affect only its own request, except that a failed apply or an out-of-memory error may halt the
/// node with the real cause. Every method of [StateMachine] and [Codec] must have a row in the
/// table of expected results.
@Timeout(120)
class StateMachineFailureTest {
  enum Fault {
    EXCEPTION,
    ERROR,
    OUT_OF_MEMORY,
    BLOCKS,
    INTERRUPTS
  }

  /// The result of the request that hits the failure. Unless the node halts, later requests must
  /// succeed.
  enum Result {
    /// The codec's error propagates to the caller.
    THROWN,
    COMMITTED,
    /// The request is refused with [Refusal.Invalid] and has no effect.
    INVALID,
    UNKNOWN,
    /// The request times out at its deadline.
    IN_TIME,
    /// The caller stays blocked.
    CALLER_WAITS,
    /// The node halts and reports the cause.
    HALTED
  }

  /// How long the test waits to confirm that no outcome arrives.
  private static final Duration SHORT_WAIT = Duration.ofMillis(300);

  static final Map<String, Map<Fault, Result>> TABLE = new LinkedHashMap<>();

  static {
    row(
        "StateMachine.apply",
        Result.HALTED,
        Result.HALTED,
        Result.HALTED,
        Result.IN_TIME,
        Result.COMMITTED);
    row(
        "StateMachine.query",
        Result.INVALID,
        Result.INVALID,
        Result.INVALID,
        Result.IN_TIME,
        Result.COMMITTED);
    row(
        "commands.encode",
        Result.INVALID,
        Result.INVALID,
        Result.THROWN,
        Result.CALLER_WAITS,
        Result.COMMITTED);
    row(
        "commands.decode",
        Result.INVALID,
        Result.INVALID,
        Result.THROWN,
        Result.CALLER_WAITS,
        Result.COMMITTED);
    row(
        "replies.encode",
        Result.UNKNOWN,
        Result.UNKNOWN,
        Result.HALTED,
        Result.IN_TIME,
        Result.COMMITTED);
    row(
        "replies.decode",
        Result.UNKNOWN,
        Result.UNKNOWN,
        Result.UNKNOWN,
        Result.CALLER_WAITS,
        Result.COMMITTED);
    row(
        "callback",
        Result.COMMITTED,
        Result.COMMITTED,
        Result.COMMITTED,
        Result.COMMITTED,
        Result.COMMITTED);
  }

  private static void row(
      String point,
      Result exception,
      Result error,
      Result outOfMemory,
      Result blocks,
      Result interrupts) {
    Map<Fault, Result> results = new EnumMap<>(Fault.class);
    results.put(Fault.EXCEPTION, exception);
    results.put(Fault.ERROR, error);
    results.put(Fault.OUT_OF_MEMORY, outOfMemory);
    results.put(Fault.BLOCKS, blocks);
    results.put(Fault.INTERRUPTS, interrupts);
    TABLE.put(point, results);
  }

  private final CountDownLatch release = new CountDownLatch(1);
  private final CountDownLatch reached = new CountDownLatch(1);

  @AfterEach
  void releaseBlockedThreads() {
    release.countDown();
  }

  @Test
  void everyStateMachineAndCodecMethodHasAFailureTestCase() {
    TreeSet<String> points = new TreeSet<>();
    methods(StateMachine.class).forEach(name -> points.add("StateMachine." + name));
    methods(Codec.class).forEach(name -> points.add("commands." + name));
    methods(Codec.class).forEach(name -> points.add("replies." + name));
    points.add("callback");
    // Their exceptions never reach a node; see StorageCodecTest.
    points.removeIf(point -> point.endsWith(".forStorage") || point.endsWith(".forReplies"));
    // Its exception is the refusal of a declaration or a start; see JsonTypeCheckerTest.
    points.removeIf(point -> point.endsWith(".checkType"));

    assertThat(TABLE.keySet()).containsExactlyInAnyOrderElementsOf(points);
  }

  private static List<String> methods(Class<?> type) {
    return Stream.of(type.getMethods())
        .filter(method -> !Modifier.isStatic(method.getModifiers()))
        .map(Method::getName)
        .distinct()
        .toList();
  }

  private static Stream<Arguments> rows() {
    return TABLE.entrySet().stream()
        .flatMap(row ->
            row.getValue().entrySet().stream()
                .map(expected ->
                    Arguments.of(row.getKey(), expected.getKey(), expected.getValue())));
  }

  @ParameterizedTest(name = "{0} {1}: {2}")
  @MethodSource("rows")
  void failureInUserCodeHasTheDocumentedResult(String point, Fault fault, Result expected)
      throws Exception {

    try (SingleNodeFixture one = new SingleNodeFixture(SingleNodeFixture.config().build())) {
      CompletableFuture<Outcome<Long>> call = call(one, point, fault);
      boolean halts = expected == Result.HALTED;
      if (halts) {
        await().until(() -> !one.halted().isEmpty());
        assertThat(one.halted().getFirst()).contains(reason(fault));
      }
      if (expected == Result.IN_TIME || expected == Result.CALLER_WAITS) {
        reached.await();
        one.expireRequests();
      }
      assertThat(resultOf(call, expected == Result.CALLER_WAITS ? SHORT_WAIT : Polling.PATIENCE))
          .isEqualTo(halts ? Result.UNKNOWN : expected);
      if (expected == Result.CALLER_WAITS && !point.equals("replies.decode")) {
        // One caller is now stuck in the codec. Check that other callers can still commit.
        one.machine.removeHook(point);
        await().until(() -> outcome(one.node.propose("other")) instanceof Outcome.Committed);
      }
      release.countDown();
      if (!halts) {
        await().until(() -> outcome(one.node.propose("next")) instanceof Outcome.Committed);
        await().until(() -> outcome(one.node.read("next")) instanceof Outcome.Committed);
        assertThat(one.halted()).isEmpty();
      }
    }
  }

  private CompletableFuture<Outcome<Long>> call(SingleNodeFixture one, String point, Fault fault) {
    AtomicBoolean done = new AtomicBoolean();
    Runnable hook =
        () -> {
          if (done.compareAndSet(false, true)) {
            inject(fault);
          }
        };
    if (point.startsWith("replies.")) {
      return onOwnThread(() -> duplicate(one, point, hook));
    }
    if (point.equals("callback")) {
      return proposeWithCallback(one, hook);
    }
    one.machine.setHook(point, hook);
    if (point.equals("StateMachine.query")) {
      return one.node.read("q");
    }
    return onOwnThread(() -> one.node.propose("x"));
  }

  /// Proposes a command with a callback that is certain to run on one of the node's threads. The
  /// state machine is blocked until the callback is attached, because an already completed future
  /// would run it on the test thread. The test gets a separate future to wait on, because a thread
  /// that waits on a `CompletableFuture` may also run its callbacks.
  private static CompletableFuture<Outcome<Long>> proposeWithCallback(
      SingleNodeFixture one, Runnable hook) {
    CompletableFuture<Void> chained = new CompletableFuture<>();
    CompletableFuture<Outcome<Long>> result = new CompletableFuture<>();
    one.machine.setHook("apply x", chained::join);
    CompletableFuture<?> _ =
        one.node
            .propose("x")
            .thenAccept(outcome -> {
              result.complete(outcome);
              hook.run();
            });
    chained.complete(null);
    return result;
  }

  /// Makes the call on a new thread, because the codec may block it.
  private static CompletableFuture<Outcome<Long>> onOwnThread(
      Supplier<CompletableFuture<Outcome<Long>>> call) {
    return CompletableFuture.completedFuture(call)
        .thenComposeAsync(Supplier::get, Thread.ofPlatform().daemon().name("caller")::start);
  }

  /// Proposes the same command twice in one session, to make the node call the reply decoder. The
  /// node decodes a reply only when it answers a retry from its cache of encoded replies.
  private static CompletableFuture<Outcome<Long>> duplicate(
      SingleNodeFixture one, String point, Runnable hook) {
    RaftSession<String, Long> session = committed(one.node.openSession());
    long sequence = session.nextSequence();
    one.machine.setHook(point, hook);
    return session
        .propose(sequence, "x")
        .thenCompose(first ->
            first instanceof Outcome.Committed
                ? session.propose(sequence, "x")
                : CompletableFuture.completedFuture(first));
  }

  private void inject(Fault fault) {
    switch (fault) {
      case EXCEPTION -> throw new IllegalStateException("injected failure");
      case ERROR -> throw new StackOverflowError("injected failure");
      case OUT_OF_MEMORY -> throw new OutOfMemoryError("injected failure");
      case BLOCKS -> block();
      case INTERRUPTS -> Thread.currentThread().interrupt();
    }
  }

  private void block() {
    reached.countDown();
    try {
      release.await();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private static String reason(Fault fault) {
    return switch (fault) {
      case OUT_OF_MEMORY -> "OutOfMemoryError: injected failure";
      case ERROR -> "StackOverflowError: injected failure";
      default -> "IllegalStateException (see the server's log)";
    };
  }

  /// Classifies the result that the caller sees within the given time.
  private static Result resultOf(CompletableFuture<Outcome<Long>> call, Duration time) {
    Outcome<Long> outcome;
    try {
      outcome = call.get(time.toMillis(), MILLISECONDS);
    } catch (TimeoutException _) {
      return Result.CALLER_WAITS;
    } catch (ExecutionException _) {
      return Result.THROWN;
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    if (outcome instanceof Outcome.Committed) {
      return Result.COMMITTED;
    }
    if (outcome instanceof Outcome.Unknown<Long> unknown) {
      return unknown.reason().contains("deadline") ? Result.IN_TIME : Result.UNKNOWN;
    }
    Refusal refusal = ((Outcome.NotCommitted<Long>) outcome).refusal();
    return refusal instanceof Refusal.Invalid ? Result.INVALID : Result.IN_TIME;
  }

  @Test
  void applyMayReturnRightAfterReplyingToLastCommand() throws Exception {
    try (SingleNodeFixture one = new SingleNodeFixture(SingleNodeFixture.config().build())) {
      assertThat(committed(one.node.propose("the last"))).isPositive();
      assertThat(committed(one.node.propose("one more"))).isPositive();
    }
  }

  @Test
  void replyingTwiceToOneCommandHaltsNodeWithoutAcknowledgingIt() throws Exception {
    try (LogCapture log = new LogCapture();
        SingleNodeFixture one = new SingleNodeFixture(SingleNodeFixture.config().build())) {
      List<CompletableFuture<Outcome<Long>>> calls = new ArrayList<>();
      calls.add(one.node.propose("twice"));

      assertThat(outcome(calls.getFirst())).isInstanceOf(Outcome.Unknown.class);
      await().until(() -> !one.halted().isEmpty());
      await()
          .untilAsserted(() ->
              assertThat(log.exceptionMessages())
                  .anyMatch(text -> text.contains("a second reply to the command at index")));
    }
  }

  @Test
  void undecodableLogEntryHaltsNodeWithRunbookLink() throws Exception {
    try (LogCapture log = new LogCapture();
        SingleNodeFixture one = new SingleNodeFixture(SingleNodeFixture.config().build())) {
      AtomicBoolean tried = new AtomicBoolean();
      one.machine.setHook(
          "commands.decode",
          () -> {
            if (!tried.compareAndSet(false, true)) {
              throw new IllegalArgumentException("unknown tag 9");
            }
          });

      assertThat(outcome(one.node.propose("x"))).isInstanceOf(Outcome.Unknown.class);
      await().until(() -> !one.halted().isEmpty());
      assertThat(one.halted().getFirst())
          .startsWith("decoding the command at index ")
          .contains("IllegalArgumentException")
          .contains("docs/operations/failing-command.md#undecodable-command");
      await().until(() -> log.exceptionMessages().contains("unknown tag 9"));
    }
  }
}
