package io.bowline.raft.testkit.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.jqwik.RaftProperty;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Tests which failures of a plain state machine get a list of commands, and how it reads.
class CommandReportTest {
  private static final RunPlan PLAN =
      RunPlan.of(1)
          .withNodes(3)
          .withClients(3)
          .withLength(Duration.ofSeconds(3))
          .withSchedule(FaultSchedule.none());

  private static class Counter implements StateMachine<Long, Long>, Snapshottable {
    long total;

    long add(CommittedBatch<Long, Long> batch) {
      total += batch.command();
      return total;
    }

    @Override
    public void apply(CommittedBatch<Long, Long> batch) {
      while (batch.next()) {
        batch.reply(add(batch));
      }
    }

    @Override
    public Long query(Long unused) {
      return total;
    }

    @Override
    public StateSnapshot snapshot() {
      long copy = total;
      return out -> new DataOutputStream(out).writeLong(copy);
    }

    @Override
    public void restore(InputStream in) throws IOException {
      total = new DataInputStream(in).readLong();
    }
  }

  private record Echo<T>() implements StateMachine<T, T> {
    @Override
    public void apply(CommittedBatch<T, T> batch) {
      while (batch.next()) {
        batch.reply(batch.command());
      }
    }

    @Override
    public T query(T request) {
      return request;
    }
  }

  private static ServiceUnderTest<Long, Long, Counter> counter(Supplier<Counter> machine) {
    return ServiceUnderTest.of(machine, Codec.int64(), Codec.int64())
        .asking(_ -> 2L)
        .explainedBy(0L, Long::sum, (total, _) -> total);
  }

  private static Throwable failure(RunPlan plan, Application<?, ?> service) {
    return catchThrowable(() -> RaftProperty.run(plan, service));
  }

  /// Returns the lines that precede the suspect.
  private static List<String> head(Application<?, ?> service) {
    String report = failure(PLAN, service).getMessage();
    return report.lines().takeWhile(line -> !line.startsWith("suspect")).toList();
  }

  /// Checks that the first seed that fails the check keeps the run's own message.
  private static void assertNoList(RunPlan plan, Application<?, ?> service, String check) {
    Throwable report =
        LongStream.rangeClosed(1, 10)
            .mapToObj(seed -> failure(plan.withSeed(seed), service))
            .filter(failed -> failed != null && failed.getMessage().startsWith(check))
            .findFirst()
            .orElseThrow();

    assertThat(report).hasMessageStartingWith(report.getCause().getMessage());
  }

  @Test
  void wrongReplyGetsAListAndKeepsTheRunsFailureAsItsCause() {
    class Overwrites extends Counter {
      @Override
      long add(CommittedBatch<Long, Long> batch) {
        total = batch.command();
        return total;
      }
    }

    Throwable report = failure(PLAN, counter(Overwrites::new));

    assertThat(report)
        .hasMessageStartingWith(
            """
            MODEL broken with seed 0x1. A new state machine fails after these 2 calls:
               0.000s  2 -> 2
               0.000s  2 -> 2
                       but the model expects 4
            suspect  your service\
            """)
        .hasNoSuppressedExceptions();
    assertThat(report.getCause()).isInstanceOf(SimulationFailure.class);
    assertThat(report.getCause().getStackTrace()).isNotEmpty();
    assertThat(report.getCause().getSuppressed())
        .extracting(Throwable::getMessage)
        .containsExactly("SERVICE");
  }

  @Test
  void divergingStateGetsAList() {
    AtomicLong shared = new AtomicLong();

    assertThat(head(counter(Counter::new).hashedBy(_ -> shared.incrementAndGet())))
        .startsWith(
            "STATE_MACHINE_EQUALITY broken with seed 0x1. A new state machine fails after this call:",
            "   0.000s  2 -> 2",
            "           then another replica has another state");
  }

  @Test
  void listShowsAnIndexAndAnExactTimeThatTheFailureNeeds() {
    class Unlucky extends Counter {
      @Override
      long add(CommittedBatch<Long, Long> batch) {
        return batch.index() >= 7 && batch.timeNanos() % 1_000_000 != 0 ? -1 : super.add(batch);
      }
    }

    assertThat(head(counter(Unlucky::new)).get(1))
        .matches(" +\\d\\.\\d{9}s  2 -> -1  \\(index \\d+, application level 1\\)");
  }

  @Test
  void listEscapesAndShortensTheUsersText() {
    var echo =
        ServiceUnderTest.of(Echo<String>::new, Codec.utf8(), Codec.utf8())
            .asking(_ -> "a\n\033[2J")
            .explainedBy("", (_, text) -> text, (_, _) -> "b".repeat(9_000));

    List<String> head = head(echo);

    assertThat(head.get(1)).endsWith("a\\n\\u001b[2J -> a\\n\\u001b[2J");
    assertThat(head.get(2)).endsWith("b... (9000 characters)").hasSizeLessThan(600);
  }

  @Test
  void listShowsTheBytesOfAValueWithoutATextOfItsOwn() {
    var echo =
        ServiceUnderTest.of(Echo<byte[]>::new, Codec.bytes(), Codec.bytes())
            .asking(_ -> new byte[] {'k', 0})
            .holding(_ -> assertThat("state").isEmpty());

    assertThat(head(echo).get(1)).endsWith("bytes 'k\\x00' -> bytes 'k\\x00'");
  }

  private static ServiceUnderTest<String, String, Echo<String>> echo(String text, String expected) {
    return ServiceUnderTest.of(Echo<String>::new, Codec.utf8(), Codec.utf8())
        .asking(_ -> text)
        .explainedBy("", (_, next) -> next, (_, _) -> expected);
  }

  @Test
  void listAndCauseShowWhereTwoLongRepliesDiffer() {
    String same = "x".repeat(600);

    Throwable report = failure(PLAN, echo(same + "left" + same, same + "right" + same));

    assertThat(report).hasMessageContainingAll(" -> ", "xleftx", "xrightx");
    assertThat(report.getCause()).hasMessageContainingAll("xleftx", "xrightx");
  }

  @Test
  void causeIsBoundedAndEscaped() {
    String text = "\033[2J\n" + "x".repeat(100_000);
    var brokenInvariant =
        echo("a", "a")
            .holding(_ -> {
              throw new AssertionError(text);
            });

    assertThat(failure(PLAN, echo(text, "b")).getCause().getMessage())
        .contains("\\u001b[2J\\n", "was answered")
        .doesNotContain("\033", "\n")
        .hasSizeLessThan(3_000);
    assertThat(failure(PLAN, brokenInvariant).getCause().getMessage())
        .doesNotContain("\033")
        .hasSizeLessThan(10_000);
  }

  @SuppressWarnings("ArrayRecordComponent")
  private record Login(String password, byte[] salt) {
    @Override
    @SuppressWarnings("ArrayToString") // The identity hash makes the text differ between copies.
    public String toString() {
      return "Login[salt=" + salt + "]";
    }
  }

  @SuppressWarnings("ArrayRecordComponent")
  private record Envelope(Object content, byte[] padding) {}

  private static List<String> headOfEcho(Function<String, Object> wrap) {
    Codec<Object> codec =
        Codec.of(_ -> Codec.utf8().encode("hunter2"), in -> wrap.apply(Codec.utf8().decode(in)));
    return head(
        ServiceUnderTest.of(Echo<Object>::new, codec, codec)
            .asking(_ -> wrap.apply("hunter2"))
            .holding(_ -> assertThat("state").isEmpty()));
  }

  @Test
  void listShowsNoBytesOfAValueThatTheUsersToStringDescribes() {
    Function<String, Object> login = password -> new Login(password, new byte[1]);

    assertThat(headOfEcho(login).get(1)).contains("Login[salt=").doesNotContain("hunter2");
    assertThat(headOfEcho(login.andThen(in -> new Envelope(List.of(in), new byte[1]))).get(1))
        .contains("Login[salt=")
        .doesNotContain("hunter2");
    assertThat(headOfEcho(text -> new Envelope(text, new byte[1])).get(1))
        .contains("{class=Envelope, content=hunter2, padding=bytes '\\x00'}");
  }

  @Test
  void listShowsAServicesArraysAndAnExpectedReplyOfAnotherCommand() {
    var put = CommandType.of("put", Codec.bytes(), Codec.bytes());
    var size = CommandType.of("size", Codec.bytes(), Codec.int64());
    class Puts implements StateMachine<Command, Reply> {
      @Override
      public void apply(CommittedBatch<Command, Reply> batch) {
        while (batch.next()) {
          batch.reply(query(batch.command()));
        }
      }

      @Override
      public Reply query(Command command) {
        return put.reply(command.request(put));
      }
    }
    var types = List.of(put, size);
    var service =
        ServiceUnderTest.of(Puts::new, Command.codec(types), Reply.codec(types))
            .asking(_ -> put.command(new byte[] {'k'}))
            .explainedBy(0, (n, _) -> n, (_, _) -> size.reply(1L));

    assertThat(failure(PLAN, service))
        .hasMessageFindingMatch("\\{put=bytes 'k'} -> bytes 'k'\n +but the model expects 1\n");
  }

  @Test
  void reportNamesTheRunsFailingCommandIfTheListEndsInAnother() {
    class TwoBugs extends Counter {
      @Override
      long add(CommittedBatch<Long, Long> batch) {
        long amount = batch.command();
        return (amount == 3 && total == 0) || amount == 4 ? -1 : super.add(batch);
      }
    }
    var service = counter(TwoBugs::new).asking(List.of(2L, 3L, 4L));

    assertThat(failure(PLAN.withClients(1), service))
        .hasMessageContaining("0.000s  4 -> -1")
        .hasMessageNotContaining("\nrun ");
    assertThat(failure(PLAN.withClients(1), service.asking(List.of(2L, 3L, 3L, 3L, 3L, 4L))))
        .hasMessageContaining("0.000s  3 -> -1")
        .hasMessageFindingMatch("\nrun .*: 4 -> -1\n");
  }

  @Test
  void listThatNeedsStaticStateHasAHint() {
    Map<Long, Long> ids = new HashMap<>(Map.of(7L, 1L));
    class SharesItsIds extends Counter {
      @Override
      long add(CommittedBatch<Long, Long> batch) {
        return ids.computeIfAbsent(batch.command(), _ -> ids.size() + 1L);
      }
    }

    var service =
        ServiceUnderTest.of(SharesItsIds::new, Codec.int64(), Codec.int64())
            .asking(_ -> 2L)
            .explainedBy(1L, (n, _) -> n, (n, _) -> n);

    assertThat(failure(PLAN, service)).hasMessageContainingAll("2 -> 2", "static state");
  }

  @Test
  void bugInRestoreGetsNoList() {
    class LosesOne extends Counter {
      @Override
      public void restore(InputStream in) throws IOException {
        super.restore(in);
        total--;
      }
    }

    assertNoList(
        RunPlan.of(1).withNodes(3).withClients(2),
        counter(LosesOne::new),
        "STATE_MACHINE_EQUALITY");
  }

  @Test
  void bugThatNeedsTwoCommandsInOneBatchGetsNoList() {
    class ReadsOncePerBatch extends Counter {
      @Override
      public void apply(CommittedBatch<Long, Long> batch) {
        long before = total;
        while (batch.next()) {
          total = before + batch.command();
          batch.reply(total);
        }
      }
    }

    assertNoList(PLAN.withNodes(1), counter(ReadsOncePerBatch::new), "MODEL");
  }

  @Test
  void bugThatNeedsTwoBatchesGetsNoList() {
    class ForgetsEachBatch extends Counter {
      @Override
      public void apply(CommittedBatch<Long, Long> batch) {
        super.apply(batch);
        total = 0;
      }
    }

    assertNoList(PLAN.withNodes(1).withClients(1), counter(ForgetsEachBatch::new), "MODEL");
  }

  @Test
  void failureThatTheCommandsRepeatOnlyAtAnEarlierCommandGetsNoList() {
    class FailsSoonerOutsideANode extends Counter {
      @Override
      long add(CommittedBatch<Long, Long> batch) {
        boolean isReplay = batch.getClass().getName().contains("CommandReplayer");
        return total >= (isReplay ? 4 : 8) ? -1 : super.add(batch);
      }
    }

    assertThat(head(counter(FailsSoonerOutsideANode::new)).getFirst())
        .startsWith("MODEL broken at step");
  }

  @Test
  void wrongReplyOfANondeterministicServiceGetsNoList() {
    AtomicLong shared = new AtomicLong();
    class SharesItsTotal extends Counter {
      @Override
      long add(CommittedBatch<Long, Long> batch) {
        return shared.addAndGet(batch.command()) > 6 ? -1 : super.add(batch);
      }
    }

    assertThat(failure(PLAN.withNodes(1), counter(SharesItsTotal::new)))
        .hasMessageStartingWith("MODEL broken at step")
        .hasMessageNotContaining(" -> ");
  }

  @Test
  void recordingChangesNeitherAPassingRunNorItsCallsOfTheUsersCode() {
    AtomicLong calls = new AtomicLong();
    Codec<Long> counted =
        Codec.of(
            value -> {
              calls.incrementAndGet();
              return Codec.int64().encode(value);
            },
            bytes -> {
              calls.incrementAndGet();
              return Codec.int64().decode(bytes);
            });
    var service = ServiceUnderTest.of(Counter::new, counted, counted).asking(_ -> 2L);

    RunReport plain = new SimulatedRun(PLAN, RunObserver.NONE, service).run();
    long plainCalls = calls.getAndSet(0);
    RunReport recorded = RaftProperty.run(PLAN, service);

    assertThat(recorded.hash()).isEqualTo(plain.hash());
    assertThat(calls).hasValue(plainCalls);
  }
}
