package io.bowline.raft.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests the comparison of typed queries with a model, and with a restored snapshot.
class TypedQueryModelTest {
  private static final QueryType<Long, Long> TIMES =
      QueryType.of("times", Codec.int64(), Codec.int64());
  private static final QueryType<Long, byte[]> LOW_BYTE =
      QueryType.of("low", Codec.int64(), Codec.bytes());
  private static final RunPlan PLAN =
      RunPlan.of(1)
          .withNodes(3)
          .withLength(Duration.ofSeconds(3))
          .withSchedule(FaultSchedule.none());

  enum Bug {
    NONE,
    WRONG_REPLY,
    ALWAYS_THROWS,
    SNAPSHOT_LACKS_SUM,
    CACHE_SURVIVES_RESTORE
  }

  /// Echoes its commands, so that only the typed queries reveal their sum.
  private static final class Sum implements QueryableStateMachine<Long, Long>, Snapshottable {
    private final Bug bug;
    private final Map<Long, Long> cache = new HashMap<>();
    private long sum;

    Sum(Bug bug) {
      this.bug = bug;
    }

    @Override
    public void apply(CommittedBatch<Long, Long> batch) {
      while (batch.next()) {
        sum += batch.command();
        cache.clear();
        batch.reply(batch.command());
      }
    }

    @Override
    public List<QueryType.Handler<?, ?>> queryHandlers() {
      return List.of(
          TIMES.handledBy(this::times), LOW_BYTE.handledBy(_ -> new byte[] {(byte) sum}));
    }

    private long times(long factor) {
      if (bug == Bug.ALWAYS_THROWS || factor == 0) {
        throw new IllegalArgumentException("bad factor");
      }
      return bug == Bug.WRONG_REPLY ? -1 : cache.computeIfAbsent(factor, _ -> factor * sum);
    }

    @Override
    public StateSnapshot snapshot() {
      long saved = bug == Bug.SNAPSHOT_LACKS_SUM ? 0 : sum;
      return out -> out.write(ByteBuffer.allocate(Long.BYTES).putLong(saved).array());
    }

    @Override
    public void restore(InputStream in) throws IOException {
      sum = new DataInputStream(in).readLong();
      if (bug != Bug.CACHE_SURVIVES_RESTORE) {
        cache.clear();
      }
    }
  }

  private static ServiceUnderTest<Long, Long, Sum> withoutModel(Bug bug) {
    return ServiceUnderTest.of(() -> new Sum(bug), Codec.int64(), Codec.int64()).asking(_ -> 5L);
  }

  private static ServiceUnderTest<Long, Long, Sum> withModel(Bug bug) {
    return withoutModel(bug).explainedBy(0L, Long::sum, (_, added) -> added);
  }

  private static ServiceUnderTest<Long, Long, Sum> checked(Bug bug) {
    return withModel(bug).reading(TIMES, _ -> 2L, (Long sum, Long factor) -> sum * factor);
  }

  private static SimulationFailure failure(RunPlan plan, Application<?, ?> service) {
    return new SimulatedRun(plan, RunObserver.NONE, service).run().failure();
  }

  @Test
  void correctServicePassesWithSomeRefusalsAndArrayReplies() {
    var service =
        withModel(Bug.NONE)
            .reading(TIMES, random -> random.nextLong(2), (Long sum, Long _) -> sum)
            .reading(TIMES, _ -> 3L, (Long sum, Long _) -> 3 * sum)
            .reading(LOW_BYTE, _ -> 0L, (Long sum, Long _) -> new byte[] {sum.byteValue()});

    assertThat(failure(RunPlan.of(1).withNodes(3).withLength(Duration.ofSeconds(5)), service))
        .isNull();
  }

  @Test
  void wrongReplyFailsARandomRun() {
    assertThat(failure(PLAN, checked(Bug.WRONG_REPLY)))
        .hasMessageMatching("MODEL broken.*times.* of 2 .* was answered -1; .* expects \\d+");
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void randomRunAccusesTheService(Bug bug) {
    SimulationFailure failure = failure(PLAN, checked(bug));

    assertThat(failure).hasMessageContaining("times");
    assertThat(FailureKind.of(failure)).isEqualTo(FailureKind.SERVICE);
  }

  @Test
  void wrongReplyFailsAScript() {
    var sum = SimulatedCluster.of(1).serve(checked(Bug.WRONG_REPLY));
    sum.write(5L);

    assertThatThrownBy(() -> sum.read(TIMES, 3L))
        .hasMessageContainingAll("MODEL", "was answered -1", "expects 15");
  }

  @Test
  void staleReadIsComparedAtItsOwnIndex() {
    SimulatedCluster cluster = SimulatedCluster.of(3);
    var sum = cluster.serve(checked(Bug.NONE));
    var first = (Outcome.Committed<Long>) sum.tryToWrite(5L);
    cluster.settle();
    NodeId lagging = cluster.followers().getFirst();
    cluster.isolate(lagging);
    sum.write(5L);

    ReadMode any = new ReadMode.AtLeast(first.founding(), 0);
    assertThat(sum.at(lagging).tryToRead(TIMES, 1L, any).orElseThrow()).isEqualTo(5);
    assertThat(sum.read(TIMES, 1L)).isEqualTo(10);
  }

  @ParameterizedTest
  @CsvSource({"SNAPSHOT_LACKS_SUM, an empty, 0", "CACHE_SURVIVES_RESTORE, a used, 20"})
  void restoredStateMustRepeatTheReplies(Bug bug, String target, long actual) {
    SimulatedCluster cluster = SimulatedCluster.of(1);
    var sum = cluster.serve(checked(bug));
    sum.write(5L);
    sum.write(5L);

    assertThatThrownBy(cluster::settle)
        .hasMessageContainingAll(
            "SNAPSHOT_IS_STATE",
            target,
            "Expected " + TIMES + " of 2 -> 10, but got " + TIMES + " of 2 -> " + actual);
  }

  @Test
  void roundTripOmitsQueriesWithoutExpectedReplies() {
    var service = withoutModel(Bug.SNAPSHOT_LACKS_SUM).reading(TIMES, _ -> 2L);

    assertThat(failure(PLAN.withNodes(1), service)).isNull();
  }

  @Test
  void queryThatIsNeverAnsweredFails() {
    assertThat(failure(PLAN, checked(Bug.ALWAYS_THROWS)))
        .hasMessageContainingAll(
            "QUERIES", "every read of 'times' was refused", "IllegalArgumentException");
  }

  @Test
  void wrongStateTypeFailsWithBothTypes() {
    var service = withModel(Bug.NONE).reading(TIMES, _ -> 2L, (String _, Long _) -> 0L);

    assertThat(failure(PLAN, service))
        .hasMessageContainingAll(
            "MODEL", "reading(...) threw", "java.lang.Long", "java.lang.String");
  }

  @Test
  void onlySeedsThatUpgradeSkipTheComparison() {
    var service = checked(Bug.WRONG_REPLY).upgradedFrom(withoutModel(Bug.WRONG_REPLY));

    assertThat(failure(PLAN.withUpgrade(true), service)).isNull();
    assertThat(failure(PLAN.withUpgrade(true).withSeed(2), service))
        .hasMessageStartingWith("MODEL");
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
      public Long step(Long state, Request<Long> request, Long reply) {
        return state;
      }
    }
    var service = withoutModel(Bug.NONE).reading(TIMES, _ -> 1L, (Long sum, Long _) -> sum);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> failure(PLAN, service))
        .withMessageContainingAll("times", "the model is missing", "explainedBy");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> failure(PLAN, service.explainedBy(new Keyed())))
        .withMessageContainingAll("times", "the model is keyed", "explainedBy");
  }

  @Test
  void modelWithUncheckedReadsWarnsOnceForAllRuns() {
    PrintStream original = System.err;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    System.setErr(new PrintStream(printed, true, UTF_8));
    try {
      for (int run = 0; run < 2; run++) {
        SimulatedCluster.of(1).serve(checked(Bug.NONE));
        SimulatedCluster.of(1).serve(withoutModel(Bug.NONE).reading(TIMES, _ -> 1L));
        SimulatedCluster.of(1).serve(withModel(Bug.NONE).reading(LOW_BYTE, _ -> 1L));
      }
    } finally {
      System.setErr(original);
    }

    assertThat(printed.toString(UTF_8))
        .containsOnlyOnce("WARNING: the model does not check")
        .contains(LOW_BYTE.toString());
  }
}
