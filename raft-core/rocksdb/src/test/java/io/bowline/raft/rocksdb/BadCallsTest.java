package io.bowline.raft.rocksdb;

import static io.bowline.raft.rocksdb.WebhookCluster.HOOKS;
import static io.bowline.raft.rocksdb.WebhookCluster.block;
import static io.bowline.raft.rocksdb.WebhookCluster.blockUninterruptibly;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CallPerformer;
import io.bowline.raft.RetryAfterException;
import io.bowline.raft.model.Membership;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests how a leader performs calls whose receivers fail, hang or answer wrongly, in virtual time.
class BadCallsTest {
  private static final int MIB = 1 << 20;

  private WebhookCluster cluster = new WebhookCluster(1);

  /// When each attempt began, by key.
  private final Map<String, List<Long>> attempts = new HashMap<>();

  private boolean isDown = true;
  private long runningBytes;
  private long peakBytes;

  /// Calls whose key starts with `good` succeed at once. The others run the body.
  private CallPerformer<byte[], String> performer(CallPerformer.Body<byte[], String> body) {
    return HOOKS.by((key, request) -> {
      attempts.computeIfAbsent(key, _ -> new ArrayList<>()).add(cluster.millis());
      runningBytes += request.length;
      peakBytes = Math.max(peakBytes, runningBytes);
      try {
        return key.startsWith("good") ? key : body.perform(key, request);
      } finally {
        runningBytes -= request.length;
      }
    });
  }

  private void open(CallPerformer<byte[], String> performer) {
    cluster.open(performer, Membership.FEATURE_LEVEL);
  }

  private String failWhileDown(String key, byte[] request) throws IOException {
    if (isDown) {
      throw new IOException("cannot reach https://hooks.example/s3cr3t");
    }
    return key + request.length;
  }

  private static String hang(String key, byte[] request) throws InterruptedException {
    block(ofDays(1));
    return key + request.length;
  }

  private long millisOfAGoodCall() {
    String prefix = "good" + cluster.millis() + "-";
    cluster.start(prefix, 1, 0);
    return cluster.await(() -> cluster.hasResult(prefix + 0));
  }

  private long millisUntilAllEnd() {
    return cluster.await(() -> cluster.pendingCount() == 0);
  }

  private int attemptCount() {
    return attempts.values().stream().mapToInt(List::size).sum();
  }

  private String leadersErrors() {
    return cluster.errors(cluster.leader());
  }

  @Test
  void outOfMemoryErrorFailsOnlyItsAttempt() {
    open(
        performer((key, _) -> {
          if (isDown) {
            throw new OutOfMemoryError("Java heap space");
          }
          return key;
        }));
    int leader = cluster.leader();
    cluster.start("bad", 1, 0);
    cluster.letPass(ofSeconds(10));

    assertThat(cluster.errors(leader)).contains("OutOfMemoryError");
    isDown = false;
    millisUntilAllEnd();
    assertThat(cluster.leader()).isEqualTo(leader);
  }

  @Test
  void runningRequestsAreBoundedInBytesAndALargerOneGetsItsTurn() {
    open(
        performer((key, _) -> {
          block(ofSeconds(5));
          return key;
        }));
    for (int i = 0; i < 4; i++) {
      cluster.start("mail" + i + "-", 10, MIB);
    }
    cluster.letPass(ofSeconds(1));
    assertThat(peakBytes).isEqualTo(16 * MIB);

    cluster.start("film", 1, 15 * MIB);
    assertThat(millisUntilAllEnd()).isLessThan(20_000);
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 15})
  void retriesLeaveHalfOfTheBytesToNewCalls(int mebibytes) {
    open(performer(BadCallsTest::hang).withTimeout(ofMinutes(1)));
    for (int i = 0; i < Math.max(2, 20 / mebibytes); i++) {
      cluster.start("dead" + i + "-", 1, mebibytes * MIB);
    }
    cluster.letPass(ofSeconds(121));
    peakBytes = 0;
    cluster.letPass(ofSeconds(62));

    assertThat(peakBytes).isBetween(1L, (long) Math.max(8, mebibytes) * MIB);
    assertThat(millisOfAGoodCall()).isLessThan(100);
  }

  @Test
  void attemptThatIgnoresItsTimeoutIsReportedAndNotRepeated() {
    open(
        performer((key, _) -> {
          blockUninterruptibly(ofMinutes(3));
          return key;
        }));
    cluster.start("hung", 1, 0);
    cluster.letPass(ofMinutes(2));

    assertThat(attemptCount()).isOne();
    assertThat(leadersErrors()).contains("past their timeout and have not returned: 1");
    cluster.await(() -> cluster.hasResult("hung0"));
    cluster.letPass(ofSeconds(1));
    assertThat(leadersErrors()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void attemptOfAnEarlierTermIsReportedAndThenEndsItsCall(boolean succeeds) {
    open(
        performer((key, request) -> {
          if (attempts.get(key).size() == 1) {
            blockUninterruptibly(ofMinutes(2));
            if (succeeds) {
              return "late";
            }
            throw new IOException();
          }
          return failWhileDown(key, request);
        }));
    int first = cluster.leader();
    cluster.start("hung", 1, 0);
    cluster.transferTo((first + 1) % 3);
    cluster.letPass(ofSeconds(40));
    assertThat(cluster.errors(first)).contains("have not returned");

    cluster.transferTo(first);
    int before = attemptCount();
    isDown = false;
    cluster.letPass(ofMinutes(1));
    assertThat(attemptCount()).isEqualTo(before);
    assertThat(cluster.errors(first)).contains("have not returned");

    cluster.await(() -> cluster.hasResult(succeeds ? "late" : "hung00"));
    assertThat(attemptCount()).isEqualTo(succeeds ? before : before + 1);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 128})
  void callsThatHangUntilTheirTimeoutDelayNoNewCall(int slots) {
    open(performer(BadCallsTest::hang).withMaxConcurrent(slots));
    cluster.start("dead", 3 * slots, 0);
    cluster.await(() -> attempts.size() == 3 * slots);
    cluster.letPass(ofSeconds(31));

    for (int i = 0; i < 3; i++) {
      assertThat(millisOfAGoodCall()).isLessThan(100);
      cluster.letPass(ofSeconds(17));
    }
  }

  @Test
  void retriesAndNewCallsTakeTurnsInASingleSlot() {
    open(performer(BadCallsTest::hang).withMaxConcurrent(1));
    cluster.start("dead", 5, 0);
    cluster.letPass(ofMinutes(6));

    assertThat(millisOfAGoodCall()).isLessThan(31_000);
    assertThat(attempts.get("dead4")).hasSizeGreaterThan(1);
  }

  @Test
  void backlogProbesAnOutageAtABoundedRateAndThenDrains() {
    open(performer(this::failWhileDown));
    cluster.start("order", 2_000, 0);
    cluster.letPass(ofSeconds(2));
    int before = attemptCount();
    cluster.letPass(ofSeconds(10));
    assertThat(attemptCount() - before).isBetween(10 * 50, 11 * 64);

    isDown = false;
    assertThat(millisUntilAllEnd()).isLessThan(5_000);
  }

  @ParameterizedTest
  @ValueSource(strings = {"returned null", "too large", "threw"})
  void functionThatHasReturnedIsNotRepeatedInItsTerm(String cause) {
    CallPerformer<byte[], String> performer =
        performer((_, _) ->
            switch (cause) {
              case "returned null" -> null;
              case "too large" -> "x".repeat(5 * MIB);
              default -> throw new IOException();
            });
    open(
        cause.equals("threw")
            ? performer.givingUpAfter(1, request -> "" + request[0]).withMaxConcurrent(1)
            : performer.withMaxConcurrent(1));
    cluster.start("bad", 2, 0);
    cluster.letPass(ofMinutes(1));
    assertThat(attemptCount()).isEqualTo(2);
    assertThat(millisOfAGoodCall()).isLessThan(100);

    cluster.transferTo((cluster.leader() + 1) % 3);
    cluster.submit(WebhookCluster.END, "bad0");
    cluster.letPass(ofSeconds(5));
    assertThat(attempts.get("bad1")).hasSize(2);
    assertThat(leadersErrors()).contains("a result cannot be stored", cause);

    cluster.submit(WebhookCluster.END, "bad1");
    cluster.letPass(ofSeconds(1));
    assertThat(leadersErrors()).isEmpty();
  }

  @Test
  void messageOfAnExceptionIsLoggedOnlyAtDebug() {
    List<String> lines = new ArrayList<>();
    cluster.simulation.observe(
        new RunObserver() {
          @Override
          public void logged(long now, String level, String line) {
            lines.add(level + " " + line);
          }
        });
    open(performer(this::failWhileDown));
    cluster.start("hook", 1, 0);
    cluster.letPass(ofSeconds(1));

    assertThat(lines).anyMatch(line -> line.matches("(?s)WARN.*java.io.IOException.*"));
    assertThat(lines.stream().filter(line -> line.contains("s3cr3t")))
        .isNotEmpty()
        .allMatch(line -> line.startsWith("DEBUG"));
    assertThat(leadersErrors()).contains("IOException").doesNotContain("s3cr3t");
  }

  @Test
  void performerGivesUpWithADerivedResult() {
    open(performer(this::failWhileDown).givingUpAfter(3, request -> "unknown" + request.length));
    cluster.start("order", 1, 7);
    millisUntilAllEnd();
    cluster.letPass(ofSeconds(1));

    assertThat(attemptCount()).isEqualTo(3);
    assertThat(cluster.hasResult("unknown7")).isTrue();
    assertThat(leadersErrors()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 5})
  void namedDelayAppliesFromFeatureLevelFive(int level) {
    cluster.open(
        performer((key, _) -> {
          if (attempts.get(key).size() == 1) {
            throw new ExecutionException(new RetryAfterException(ofSeconds(20)));
          }
          return key;
        }),
        level);
    cluster.start("order", 200, 0);
    cluster.letPass(Duration.ofMillis(500));
    cluster.transferTo((cluster.leader() + 1) % 3);
    millisUntilAllEnd();

    long delay = level == 5 ? 20_000 : 1_000;
    assertThat(attempts.values())
        .hasSize(200)
        .allSatisfy(times ->
            assertThat(times.getLast() - times.getFirst()).isBetween(delay, delay + 1_000));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, -3})
  void namedDelayThatHasPassedRepeatsTheCallOnceASecond(int seconds) {
    open(
        performer((_, _) -> {
          throw new RetryAfterException(ofSeconds(seconds));
        }));
    cluster.start("order", 1, 0);
    cluster.letPass(Duration.ofMillis(4_500));

    assertThat(attemptCount()).isEqualTo(5);
  }

  @Test
  void olderCallWithALongDelayDoesNotHideACallThatKeepsFailing() {
    open(
        performer((key, request) -> {
          if (key.startsWith("throttled")) {
            throw new RetryAfterException(ofDays(1));
          }
          return failWhileDown(key, request);
        }));
    cluster.start("throttled", 1, 0);
    cluster.start("bad", 1, 0);
    cluster.letPass(ofSeconds(10));
    millisOfAGoodCall();
    cluster.letPass(Duration.ofMillis(200));
    assertThat(leadersErrors()).contains("IOException");

    isDown = false;
    cluster.await(() -> cluster.pendingCount() == 1);
    cluster.letPass(ofSeconds(1));
    assertThat(leadersErrors()).isEmpty();
  }

  @Test
  void backOffIsSpreadBetweenHalfAndAllOfItsLength() {
    open(performer(this::failWhileDown));
    cluster.start("order", 50, 0);
    cluster.letPass(ofSeconds(2));

    var delays =
        attempts.values().stream()
            .mapToLong(times -> times.get(1) - times.get(0))
            .summaryStatistics();
    assertThat(delays.getMin()).isBetween(500L, 600L);
    assertThat(delays.getMax()).isBetween(900L, 1_200L);
  }

  @Test
  void threeThousandCallsPassAGatewayThatAcceptsAHundredASecond() {
    Map<Long, Integer> bySecond = new HashMap<>();
    open(
        performer((key, _) -> {
          if (bySecond.merge(cluster.millis() / 1_000, 1, Integer::sum) > 100) {
            throw new IOException("429");
          }
          return key;
        }));
    cluster.start("order", 3_000, 0);

    assertThat(millisUntilAllEnd()).isLessThan(70_000);
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("bowline.seeds", 6));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void mixOfBadReceiversDelaysNoHealthyCallAndEveryCallEnds(long seed) {
    cluster = new WebhookCluster(seed);
    Random random = new Random(seed);
    int slots = 4 << random.nextInt(4);
    Set<String> running = new HashSet<>();
    List<String> overlaps = new ArrayList<>();
    Set<String> hung = new HashSet<>();
    CallPerformer<byte[], String> performer =
        performer((key, request) -> {
          String attempt = WebhookCluster.currentSlot() + key;
          if (!running.add(attempt)) {
            overlaps.add(attempt);
          }
          try {
            if (isDown && key.startsWith("deaf")) {
              hung.add(attempt);
              blockUninterruptibly(ofSeconds(random.nextInt(3, 25)));
            } else if (isDown && key.startsWith("dead")) {
              block(ofDays(1));
            }
            return failWhileDown(key, request);
          } finally {
            running.remove(attempt);
            hung.remove(attempt);
          }
        });
    open(performer.withMaxConcurrent(slots).withTimeout(ofSeconds(2)));
    for (String kind : List.of("deaf", "dead", "refused", "good")) {
      cluster.start(kind, random.nextInt(1, (kind.equals("deaf") ? 1 : 4) * slots), 100);
      cluster.transferTo(random.nextInt(3));
    }
    cluster.await(cluster::hasEachPendingCallFailed);

    for (int step = 0; step < 20; step++) {
      if (random.nextBoolean()) {
        cluster.transferTo(random.nextInt(3));
      }
      cluster.letPass(Duration.ofMillis(random.nextInt(4_000)));
      String prefix = "good" + step + "-";
      int leader = cluster.leader();
      cluster.start(prefix, 1, 0);
      cluster.letPass(ofSeconds(1));
      if (!attempts.containsKey(prefix + 0)) {
        assertThat(hung).anyMatch(attempt -> attempt.startsWith("" + leader));
        assertThat(running.stream().filter(one -> one.startsWith("" + leader))).hasSize(slots);
        assertThat(cluster.errors(leader)).contains("have not returned");
      }
    }

    isDown = false;
    assertThat(millisUntilAllEnd()).isLessThan(100_000);
    assertThat(overlaps).isEmpty();
    cluster.letPass(ofSeconds(30));
    assertThat(cluster.errors(0) + cluster.errors(1) + cluster.errors(2)).isEmpty();
  }
}
