package io.bowline.raft.rocksdb;

import static io.bowline.raft.rocksdb.Scripts.applyAtFeatureLevel;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.model.Reply;
import io.bowline.raft.runtime.call.CallOutcome;
import io.bowline.raft.runtime.call.CallStore.FailedCall;
import io.bowline.raft.runtime.call.CallStore.ReadyCall;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CallTableTest {
  private static final CallTable<String, String> MAILS =
      CallTable.of("mails", Codec.utf8(), Codec.utf8());
  private static final Table<String, String> SENT = Table.of("sent", KeyCodec.utf8(), Codec.utf8());
  private static final CommandType<String, Boolean> SEND =
      CommandType.of("send", Codec.utf8(), Codec.bool());

  private static final CommandType<String, Boolean> CANCEL =
      CommandType.of("cancel", Codec.utf8(), Codec.bool());

  private CallTable.ResultHandler<String, String> handler = CallTableTest::append;
  private final RocksService service =
      RocksService.of(SENT)
          .command(
              SEND,
              (key, tx) -> {
                MAILS.start(tx, key, "to " + key);
                if (key.equals("blocked")) {
                  throw new Rejection("blocked");
                }
                return true;
              })
          .command(CANCEL, (key, tx) -> MAILS.end(tx, key))
          .calls(MAILS, (request, result, tx) -> handler.apply(request, result, tx));
  private final RocksStateMachine<Command, Reply> mails = service.inMemory();

  private static void append(String request, String result, RocksTransaction tx) {
    tx.merge(SENT, request, result, String::concat);
  }

  private List<Map.Entry<String, String>> sent() {
    return mails.inspect(view -> view.scan(SENT).toList());
  }

  private static List<ReadyCall> queue(RocksStateMachine<Command, Reply> state, long after) {
    return state.inspect(view -> MAILS.queue(view, after).toList());
  }

  private void assertOnlyFailedCall(int failedAttempts, boolean isHandlerFailing) {
    assertThat(queue(mails, 0)).isEmpty();
    assertThat(mails.inspect(MAILS::oldestFailedCall))
        .isEqualTo(new FailedCall(failedAttempts, isHandlerFailing));
  }

  private List<CallTable.Pending<String>> page(String afterKey, int limit) {
    return mails.inspect(view -> MAILS.pending(view, afterKey).limit(limit).toList());
  }

  private ReadyCall start(String key) {
    mails.call(SEND, key);
    return queue(mails, 0).getLast();
  }

  /// Applies an outcome at replicated time zero, as the leader reports it.
  private static void report(
      RocksStateMachine<Command, Reply> state, ReadyCall call, @Nullable String result)
      throws Exception {
    Payload bytes = result == null ? null : Payload.of(result.getBytes(UTF_8));
    var outcome = new CallOutcome("mails", call.key(), call.startIndex(), call.attempt(), bytes);
    applyAtFeatureLevel(state, 4, outcome.toCommand().toCommand());
  }

  @Test
  void rejectedCommandStartsNothing() {
    mails.call(SEND, "ada");

    assertThatThrownBy(() -> mails.call(SEND, "blocked")).hasMessage("blocked");
    assertThatThrownBy(() -> mails.call(SEND, "ada"))
        .hasMessage("call table 'mails' has a pending call with this key: wait for its result");
    assertThatThrownBy(() -> mails.call(SEND, "")).hasMessageContaining("use 1 to 255");
    assertThatThrownBy(() -> mails.call(SEND, "k".repeat(256))).hasMessageContaining("has 256");
    assertThat(mails.pending(MAILS)).isEqualTo(Map.of("ada", "to ada"));
    assertThat(queue(mails, 0)).extracting(ReadyCall::key).containsExactly("ada");
  }

  @Test
  void callIsRejectedBelowFeatureLevelFour() throws Exception {
    assertThat(applyAtFeatureLevel(mails, 3, SEND.command("ada")).rejection().orElseThrow())
        .contains("feature level 4");
    assertThat(mails.pending(MAILS)).isEmpty();
  }

  @Test
  void lateOutcomeReachesNeitherItsOwnCallNorTheNextWithItsKey() throws Exception {
    ReadyCall first = start("ada");
    report(mails, first, "a");
    report(mails, first, "b");
    ReadyCall second = start("ada");
    report(mails, first, "c");
    report(mails, first, null);
    assertThat(queue(mails, first.position())).containsExactly(second);

    report(mails, second, "d");
    assertThat(sent()).containsExactly(Map.entry("to ada", "ad"));
  }

  @Test
  void backOffOfLevelFourDoublesUpToItsLimitAndCountsEachFailureOnce() throws Exception {
    ReadyCall call = start("ada");
    List<Long> seconds = new ArrayList<>();
    for (int attempt = 0; attempt < 8; attempt++) {
      report(mails, call, null);
      report(mails, call, null);
      assertOnlyFailedCall(attempt + 1, false);
      seconds.add(mails.inspect(MAILS.retries::nextDeadline).orElseThrow() / 1_000_000_000);
      mails.letPass(Duration.ofMinutes(2));
      call = queue(mails, 0).getFirst();
    }

    assertThat(seconds).containsExactly(1L, 2L, 4L, 8L, 16L, 32L, 64L, 64L);
  }

  @Test
  void failureThatCarriesADelayBacksOffForThatDelay() throws Exception {
    ReadyCall call = start("ada");
    var failure = new CallOutcome("mails", "ada", call.startIndex(), 0, null, 1_234);
    applyAtFeatureLevel(mails, 5, failure.toCommand().toCommand());

    assertThat(mails.inspect(MAILS.retries::nextDeadline).orElseThrow()).isEqualTo(1_234_000_000);
  }

  @Test
  void failuresKeepTheirStoredBytes() {
    String prefix = "00016d" + "00016b" + "0000000000000007" + "00000003";

    assertThat(hex(new CallOutcome("m", "k", 7, 3, null))).isEqualTo(prefix + "00");
    assertThat(hex(new CallOutcome("m", "k", 7, 3, null, 258))).isEqualTo(prefix + "0200000102");
  }

  private static String hex(CallOutcome outcome) {
    return HexFormat.of().formatHex(Codec.bytes().decode(outcome.toCommand().payload().view()));
  }

  /// Starts a call that is ready, one that backs off, and one whose handler has thrown.
  private List<ReadyCall> startCallsInEachState() throws Exception {
    List<ReadyCall> calls = List.of(start("ada"), start("bob"), start("eve"));
    report(mails, calls.get(1), null);
    handler =
        (_, _, _) -> {
          throw new Rejection("unwanted");
        };
    report(mails, calls.get(2), "kept");
    handler = CallTableTest::append;
    return calls;
  }

  @Test
  void listGivesTheStateOfEachCallInPages() throws Exception {
    startCallsInEachState();

    assertThat(page("", 2))
        .containsExactly(
            new CallTable.Pending<>("ada", "to ada", 0, false),
            new CallTable.Pending<>("bob", "to bob", 1, false));
    assertThat(page("bob", 2)).containsExactly(new CallTable.Pending<>("eve", "to eve", 0, true));
  }

  @Test
  void endingACallInAnyStateRunsNoHandlerAndIgnoresALateResult() throws Exception {
    for (ReadyCall call : startCallsInEachState()) {
      assertThat(mails.call(CANCEL, call.key())).isTrue();
      assertThat(mails.call(CANCEL, call.key())).isFalse();
      report(mails, call, "late");
    }
    mails.letPass(Duration.ofMinutes(5));

    assertThat(sent()).isEmpty();
    assertOnlyFailedCall(0, false);
    assertThat(mails.databaseMetrics())
        .containsAllEntriesOf(Map.of("calls.pending", 0L, "calls.oldest.seconds", 0L));
    assertThat(start("eve").attempt()).isZero();
  }

  @Test
  void resultDuringTheBackOffEndsIt() throws Exception {
    ReadyCall call = start("ada");
    report(mails, call, null);
    report(mails, call, "late");
    mails.letPass(Duration.ofMinutes(2));

    assertThat(sent()).containsExactly(Map.entry("to ada", "late"));
    assertOnlyFailedCall(0, false);
  }

  @Test
  void handlerThatThrowsGetsTheSameResultAMinuteLater() throws Exception {
    handler =
        (request, result, tx) -> {
          append(request, result, tx);
          throw new IllegalStateException("bug");
        };
    ReadyCall call = start("ada");
    assertThatThrownBy(() -> mails.complete(MAILS, "ada", "first")).hasRootCauseMessage("bug");
    handler = CallTableTest::append;
    report(mails, call, "second");
    report(mails, call, null);
    mails.letPass(Duration.ofSeconds(59));
    assertOnlyFailedCall(0, true);
    assertThat(sent()).isEmpty();

    mails.letPass(Duration.ofMinutes(5));
    assertThat(sent()).containsExactly(Map.entry("to ada", "first"));
    assertThat(mails.pending(MAILS)).isEmpty();
  }

  @Test
  void completeFailsIfTheHandlerRejectsTheResult() {
    handler =
        (_, _, _) -> {
          throw new Rejection("unwanted");
        };
    mails.call(SEND, "ada");

    assertThatThrownBy(() -> mails.complete(MAILS, "ada", ""))
        .hasMessageContainingAll("call table 'mails'", "return, to ignore the result");
    assertThat(mails.pending(MAILS)).containsOnlyKeys("ada");
  }

  @Test
  void renamedTableIsRefusedAlthoughNoCallIsPending(@TempDir Path directory) throws Exception {
    try (var state = service.open(directory)) {
      applyAtFeatureLevel(state, 4, SEND.command("ada"));
      report(state, queue(state, 0).getFirst(), "");
    }
    var reminders = CallTable.of("reminders", Codec.utf8(), Codec.utf8());

    try (var state = RocksService.of(SENT).calls(reminders, (_, _, _) -> {}).open(directory)) {
      assertThat(state.checkStoredTables().orElseThrow())
          .contains("call table 'mails'", "restore the old name");
    }
  }

  @Test
  void outcomeForAnUndeclaredTableSuggestsARename(@TempDir Path directory) throws Exception {
    try (var state = RocksService.of(SENT).open(directory)) {
      report(state, start("ada"), "");

      assertThat(state.tableProblem().orElseThrow())
          .contains("call table 'mails'", "restore the old name");
    }
  }

  @Test
  void handlerMayReuseTheKeyButCannotReviveItsCall() {
    handler = (_, _, tx) -> MAILS.start(tx, "ada", "again");
    mails.call(SEND, "ada");
    mails.complete(MAILS, "ada", "");
    assertThat(mails.pending(MAILS)).isEqualTo(Map.of("ada", "again"));

    handler = (_, _, tx) -> tx.rollback();
    mails.complete(MAILS, "ada", "");
    assertThat(mails.pending(MAILS)).isEmpty();
    assertThatThrownBy(() -> mails.complete(MAILS, "ada", ""))
        .hasMessageContaining("no call 'ada'");
  }

  @Test
  void metricsGiveTheAgeOfTheOldestCallAlsoAfterItWasQueuedAgain() throws Exception {
    report(mails, start("ada"), null);
    mails.letPass(Duration.ofSeconds(5));
    mails.call(SEND, "bob");
    mails.letPass(Duration.ofSeconds(2));
    assertThat(mails.databaseMetrics())
        .containsAllEntriesOf(Map.of("calls.pending", 2L, "calls.oldest.seconds", 7L));

    mails.complete(MAILS, "ada", "");
    assertThat(mails.databaseMetrics())
        .containsAllEntriesOf(Map.of("calls.pending", 1L, "calls.oldest.seconds", 2L));
  }

  @Test
  void queueKeepsAHangingCallWhileManyLaterOnesComplete() {
    mails.call(SEND, "hangs");
    for (int i = 0; i < 300; i++) {
      mails.call(SEND, "k" + i);
      mails.complete(MAILS, "k" + i, "");
    }
    mails.call(SEND, "last");

    assertThat(queue(mails, 0)).extracting(ReadyCall::key).containsExactly("hangs", "last");
  }

  @Test
  void releaseThatRetiresTheTableIsRefusedOnlyWhileACallIsPending(@TempDir Path directory)
      throws Exception {
    RocksService retired = RocksService.of(SENT).retiredTimerTables("mails@call");
    ReadyCall call;
    try (var state = service.open(directory)) {
      applyAtFeatureLevel(state, 4, SEND.command("ada"));
      call = queue(state, 0).getFirst();
    }
    try (var state = RocksService.of(SENT).open(directory)) {
      assertThat(state.checkStoredTables().orElseThrow()).contains("call table 'mails'");
    }
    try (var state = retired.open(directory)) {
      assertThat(state.checkStoredTables().orElseThrow()).contains("pending call");
      assertThatThrownBy(() -> report(state, call, "")).hasMessageContaining("call table 'mails'");
    }

    try (var state = service.open(directory)) {
      report(state, call, "");
    }
    try (var state = retired.open(directory)) {
      assertThat(state.checkStoredTables()).isEmpty();
      report(state, call, "late");
      assertThat(state.tableProblem()).isEmpty();
    }
  }
}
