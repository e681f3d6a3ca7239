package io.bowline.raft.testkit;

import static io.bowline.raft.testkit.ServiceUnderTest.withModel;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.jqwik.RaftProperty;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.service.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Tests the generators of [ServiceUnderTest#withModel].
class GeneratorModelTest {
  private static final RunPlan PLAN =
      RunPlan.of(3)
          .withNodes(3)
          .withClients(2)
          .withLength(Duration.ofSeconds(5))
          .withSchedule(FaultSchedule.none());
  private static final QueryType<Long, Long> AGE =
      QueryType.of("age", Codec.int64(), Codec.int64());

  /// A command names the current revision to raise it by 1,000, which no generator can guess.
  private static final class Revisions implements QueryableStateMachine<Long, Long> {
    private final BiPredicate<Long, Long> matches;
    private long revision;

    Revisions(BiPredicate<Long, Long> matches) {
      this.matches = matches;
    }

    @Override
    public void apply(CommittedBatch<Long, Long> batch) {
      while (batch.next()) {
        revision += matches.test(batch.command(), revision) ? 1_000 : 0;
        batch.reply(revision);
      }
    }

    @Override
    public Long query(Long unused) {
      return revision;
    }

    @Override
    public List<QueryType.Handler<?, ?>> queryHandlers() {
      return List.of(AGE.handledBy(seen -> revision - seen));
    }
  }

  private static ServiceUnderTest<Long, Long, Revisions> unmodelled(
      BiPredicate<Long, Long> matches) {
    return ServiceUnderTest.of(() -> new Revisions(matches), Codec.int64(), Codec.int64())
        .asking(withModel((RandomGenerator _, Long revision) -> revision));
  }

  private static ServiceUnderTest<Long, Long, Revisions> modelled(BiPredicate<Long, Long> matches) {
    return unmodelled(matches)
        .explainedBy(0L, (n, named) -> n.equals(named) ? n + 1_000 : n, (n, _) -> n);
  }

  private static long record(List<Long> seen, long revision) {
    seen.add(revision);
    return revision;
  }

  @Test
  void commandsAndQueriesSeeTheLatestStateAndTheSeedRepeats() {
    List<Long> plain = new ArrayList<>();
    List<Long> typed = new ArrayList<>();
    var service =
        modelled(Long::equals)
            .querying(withModel((RandomGenerator _, Long n) -> record(plain, n)))
            .reading(
                AGE,
                withModel((RandomGenerator _, Long n) -> record(typed, n)),
                (Long n, Long seen) -> n - seen);

    long hash = RaftProperty.run(PLAN, service).hash();

    assertThat(plain).isSorted().anyMatch(revision -> revision > 10_000);
    assertThat(typed).isSorted().anyMatch(revision -> revision > 10_000);
    assertThat(RaftProperty.run(PLAN, service).hash()).isEqualTo(hash);
  }

  @Test
  void failureShrinksToTheCallsThatBuildOnEachOther() {
    var wrong = modelled((named, current) -> named.equals(current) && current < 3_000);

    assertThatThrownBy(() -> RaftProperty.run(PLAN, wrong))
        .hasMessageContainingAll("these 4 calls", "3000 -> 3000", "the model expects 4000");
  }

  @Test
  void eachVersionOfAnUpgradeSeesItsOwnModelAfterTheCommandsOfBoth() {
    List<String> ofOld = new ArrayList<>();
    List<Long> ofNew = new ArrayList<>();
    var old =
        unmodelled(Long::equals)
            .asking(
                withModel((RandomGenerator _, String text) -> {
                  ofOld.add(text);
                  return Long.valueOf(text);
                }))
            // The replies are wrong, because a model need not know the other version's.
            .explainedBy(
                "0",
                (text, named) -> text.equals("" + named) ? "" + (named + 1_000) : text,
                (_, _) -> -1L);
    var service =
        modelled(Long::equals)
            .asking(withModel((RandomGenerator _, Long n) -> record(ofNew, n)))
            .upgradedFrom(old);

    RaftProperty.run(PLAN.withUpgrade(true), service);

    assertThat(ofNew).isSorted().anyMatch(revision -> revision > 10_000);
    assertThat(ofOld).map(Long::valueOf).isSorted().anyMatch(revision -> revision > 10_000);
  }

  @Test
  void missingOrKeyedModelIsRefused() {
    class Keyed implements Model<Long, Request<Long>, Long> {
      @Override
      public Object key(Request<Long> request) {
        return request.value();
      }

      @Override
      public Long initial() {
        return 0L;
      }

      @Override
      public Long step(Long state, Request<Long> request, @Nullable Long reply) {
        return state;
      }
    }

    assertThatIllegalArgumentException()
        .isThrownBy(() -> RaftProperty.run(PLAN, unmodelled(Long::equals)))
        .withMessageContainingAll("withModel", "the model is missing", "explainedBy");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> RaftProperty.run(PLAN, unmodelled(Long::equals).explainedBy(new Keyed())))
        .withMessageContainingAll("withModel", "the model is keyed");
  }
}
