package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.testkit.checks.model.LateReadCheck;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.jqwik.RaftProperty;
import java.io.Closeable;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests reads that come after a deadline, but before the command that acts on it.
class LateReadTest {
  private static final RunPlan PLAN =
      RunPlan.of(1)
          .withNodes(3)
          .withClients(2)
          .withLength(Duration.ofSeconds(3))
          .withSchedule(FaultSchedule.none());
  private static final long HOLD_NANOS = 2_000_000;

  private record Status(String state, long number) {}

  private static final Codec<Status> STATUSES =
      Codec.of(
          status -> Codec.utf8().encode(status.state() + " " + status.number()),
          bytes -> {
            String[] parts = Codec.utf8().decode(bytes).split(" ", -1);
            return new Status(parts[0], Long.parseLong(parts[1]));
          });
  private static final QueryType<Long, Status> LOOKUP =
      QueryType.of("lookup", Codec.int64(), STATUSES);
  private static final QueryType<Long, Status> ON_VIEW =
      QueryType.of("on-view", Codec.int64(), STATUSES);
  private static final Status DONE = new Status("done", 0);

  enum Kind {
    LOOKUP,
    ON_VIEW,
    PLAIN
  }

  /// The model of one seat, which each command holds anew.
  private record Hold(long now, long deadline, boolean isHeld) {
    Hold at(long nanos) {
      return new Hold(nanos, deadline, isHeld && nanos < deadline);
    }

    Hold renewed() {
      return new Hold(now, now + HOLD_NANOS, true);
    }

    Status status(long number) {
      return new Status(isHeld ? "held" : "free", number);
    }
  }

  private final AtomicInteger lateReads = new AtomicInteger();

  /// Answers from the time that the hold has left, which is negative after its deadline.
  private final class Seat implements QueryableStateMachine<Long, Status> {
    private final BiFunction<Long, Long, Status> answer;
    private LongSupplier clock = () -> 0;
    private long deadline;

    Seat(BiFunction<Long, Long, Status> answer) {
      this.answer = answer;
    }

    @Override
    public void attachClock(LongSupplier nodeClock) {
      clock = nodeClock;
    }

    @Override
    public void apply(CommittedBatch<Long, Status> batch) {
      while (batch.next()) {
        deadline = batch.timeNanos() + HOLD_NANOS;
        batch.reply(DONE);
      }
    }

    @Override
    public Status query(Long request) {
      if (deadline == 0) {
        return new Status("free", 0);
      }
      long left = deadline - clock.getAsLong();
      lateReads.addAndGet(left <= 0 ? 1 : 0);
      return answer.apply(request, left);
    }

    @Override
    public List<QueryType.Handler<?, ?>> queryHandlers() {
      return List.of(
          LOOKUP.handledBy(this::query),
          ON_VIEW.<Frozen>handledOnView(
              () -> {
                Seat copy = new Seat(answer);
                copy.clock = clock;
                copy.deadline = deadline;
                return new Frozen(copy);
              },
              (view, request, _) -> view.seat().query(request)));
    }
  }

  private record Frozen(Seat seat) implements Closeable {
    @Override
    public void close() {}
  }

  private ServiceUnderTest<Long, Status, Seat> seat(
      Kind kind, BiFunction<Long, Long, Status> answer, Function<Hold, Status> expected) {
    var service =
        ServiceUnderTest.of(() -> new Seat(answer), Codec.int64(), STATUSES)
            .asking(_ -> 1L)
            .explainedBy(
                new Hold(0, 0, false),
                (hold, _) -> hold.renewed(),
                (hold, request) -> request == 1 ? DONE : expected.apply(hold))
            .advancingTime(Hold::at);
    return kind == Kind.PLAIN
        ? service.querying(_ -> 0L)
        : service.reading(
            kind == Kind.LOOKUP ? LOOKUP : ON_VIEW,
            _ -> 0L,
            (Hold hold, Long _) -> expected.apply(hold));
  }

  private void assertPasses(Application<?, ?> service) {
    RaftProperty.run(PLAN, service);
    assertThat(lateReads).hasPositiveValue();
  }

  @ParameterizedTest
  @EnumSource
  void replyThatFitsNeitherSideOfTheDeadlineFails(Kind kind) {
    var wrong =
        seat(kind, (_, left) -> new Status(left > 0 ? "held" : "booked", 0), h -> h.status(0));

    var failure =
        assertThatThrownBy(() -> RaftProperty.run(PLAN, wrong))
            .hasMessageStartingWith("MODEL broken");

    failure.cause().hasMessageContainingAll("state=booked", "state=held", "state=free");
    if (kind != Kind.PLAIN) {
      failure.hasMessageFindingMatch(
          "these 2 calls:\n +0.000s  1 -> .*\n +\\d.\\d{3}s  read \\S+ 0 -> .*booked.*\n"
              + " +but the model expects .*held.*\n +or, .*free");
    }
  }

  @ParameterizedTest
  @EnumSource
  void timeLeftOfAnOverdueHoldPasses(Kind kind) {
    assertPasses(
        seat(
            kind,
            (_, left) -> new Status("held", Math.max(0, left)),
            hold ->
                hold.status(
                    hold.isHeld() ? hold.deadline() - hold.now() : hold.deadline() == 0 ? 0 : -1)));
  }

  @Test
  void replyThatAnticipatesTheExpiryInOnlyOneFieldPasses() {
    assertPasses(
        seat(
            Kind.LOOKUP,
            (_, left) -> new Status(left > 0 ? "held" : "free", 1),
            hold -> hold.status(hold.isHeld() ? 1 : 0)));
  }

  @Test
  void replyThatChangesAtATimeOfWhichTheModelKnowsNothingPasses() {
    assertPasses(
        seat(
            Kind.LOOKUP,
            (_, left) -> new Status(left > 0 ? "free" : "stale", 0),
            _ -> new Status("free", 0)));
  }

  /// The model's timer hands the seat to a waiter, so it is held before and after that timer.
  private static Hold handOver(Hold hold, long nanos) {
    return new Hold(nanos, hold.deadline(), hold.isHeld());
  }

  @Test
  void overdueHoldMayReadAsAbsentAlthoughAWaiterWillGetIt() {
    var check =
        new LateReadCheck<>(new Hold(0, 0, false), new Hold(1, 5, true), LateReadTest::handOver, 1);
    Function<String, LateReadCheck.Mismatch> findIfOverdueIs =
        state ->
            check.find(
                9,
                hold -> hold.status(0),
                nanos -> new Status(nanos < 5 ? "held" : state, 0),
                () -> true);

    assertThat(findIfOverdueIs.apply("free")).isNull();
    assertThat(findIfOverdueIs.apply("booked")).isNotNull();
  }

  @Test
  void replyWithItsOwnEqualsMayCombineTwoStates() {
    record Bean(boolean isValid, long expired) {
      @Override
      public boolean equals(Object other) {
        return other instanceof Bean that && isValid == that.isValid && expired == that.expired;
      }

      @Override
      public int hashCode() {
        return Objects.hash(isValid, expired);
      }
    }
    var check =
        new LateReadCheck<>(new Bean(false, 0), new Bean(true, 1), (_, _) -> new Bean(false, 2), 1);

    assertThat(check.find(9, bean -> bean, nanos -> new Bean(nanos < 5, 1), () -> true)).isNull();
  }

  @ParameterizedTest
  @EnumSource
  void modelThatStatesTheLateReplyFailsAQueryThatIgnoresItsDeadline(Kind kind) {
    // A command renews the hold, so only a late read sees the difference.
    Function<BiFunction<Long, Long, Status>, Application<?, ?>> stated =
        answer ->
            seat(
                    kind,
                    answer,
                    hold ->
                        new Status(
                            hold.deadline() == 0 ? "free" : hold.isHeld() ? "held" : "expired", 0))
                .advancingTime(LateReadTest::handOver, Hold::at);

    assertPasses(stated.apply((_, left) -> new Status(left > 0 ? "held" : "expired", 0)));
    assertThatThrownBy(() -> RaftProperty.run(PLAN, stated.apply((_, _) -> new Status("held", 0))))
        .hasMessageStartingWith("MODEL broken")
        .hasMessageFindingMatch("the model expects .*state=expired");
  }

  @Test
  void eachReadIsCheckedOnlyByItsOwnExpectedReply() {
    // Request 2 asks about a booked seat, which never becomes free.
    assertPasses(
        seat(
                Kind.LOOKUP,
                (request, left) -> new Status(left > 0 || request == 2 ? "held" : "free", 0),
                hold -> hold.status(0))
            .reading(
                LOOKUP,
                _ -> 2L,
                (Hold hold, Long _) -> new Status(hold.deadline() == 0 ? "free" : "held", 0)));
  }
}
