package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.testkit.jqwik.RaftProperty;
import java.io.Closeable;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

/// Tests which time a query sees in a run whose model knows the time.
class QueryClockTest {
  private static final RunPlan PLAN =
      RunPlan.of(1).withNodes(3).withClients(2).withLength(Duration.ofSeconds(20));

  private static final QueryType<Optional<Void>, Long> NOW =
      QueryType.of("now", Codec.none(), Codec.int64());
  private static final QueryType<Optional<Void>, Long> NOW_ON_VIEW =
      QueryType.of("now-on-view", Codec.none(), Codec.int64());
  private static final QueryType<Optional<Void>, Long> UNCHECKED =
      QueryType.of("unchecked", Codec.none(), Codec.int64());

  /// The number of times that [#UNCHECKED] has seen a time after that of the last command.
  private final AtomicLong estimates = new AtomicLong();

  /// Answers every command and query with the time that it sees.
  private final class Clock implements QueryableStateMachine<Long, Long> {
    private LongSupplier clock = () -> 0;
    private long lastTime;

    @Override
    public void attachClock(LongSupplier nodeClock) {
      clock = nodeClock;
    }

    @Override
    public void apply(CommittedBatch<Long, Long> batch) {
      while (batch.next()) {
        lastTime = batch.timeNanos();
        batch.reply(lastTime);
      }
    }

    @Override
    public Long query(Long unused) {
      return clock.getAsLong();
    }

    @Override
    public List<QueryType.Handler<?, ?>> queryHandlers() {
      return List.of(
          NOW.handledBy(_ -> clock.getAsLong()),
          NOW_ON_VIEW.<Closeable>handledOnView(() -> () -> {}, (_, _, _) -> clock.getAsLong()),
          UNCHECKED.handledBy(_ -> {
            estimates.addAndGet(clock.getAsLong() > lastTime ? 1 : 0);
            return 0L;
          }));
    }
  }

  private ServiceUnderTest<Long, Long, Clock> service() {
    return ServiceUnderTest.of(Clock::new, Codec.int64(), Codec.int64())
        .asking(_ -> 1L)
        .explainedBy(0L, (now, _) -> now, (now, _) -> now)
        .advancingTime((Long _, Long nanos) -> nanos);
  }

  @Test
  void onlyQueriesThatTheModelChecksSeeTheTimeOfTheLastCommand() {
    RaftProperty.run(
        PLAN,
        service()
            .querying(_ -> 0L)
            .reading(NOW, _ -> Optional.empty(), (Long now, Optional<Void> _) -> now)
            .reading(NOW_ON_VIEW, _ -> Optional.empty(), (Long now, Optional<Void> _) -> now)
            .reading(UNCHECKED, _ -> Optional.empty()));

    assertThat(estimates).hasPositiveValue();
  }

  @Test
  void wrongReadEndsTheListOfCommands() {
    var inMillis =
        service()
            .reading(NOW, _ -> Optional.empty(), (Long now, Optional<Void> _) -> now / 1_000_000);

    assertThatThrownBy(() -> RaftProperty.run(PLAN, inMillis))
        .hasMessageContaining("after these 2 calls:")
        .hasMessageFindingMatch(
            "s  read now Optional.empty -> (\\d+)000000\n +but the model expects \\1\n");
  }
}
