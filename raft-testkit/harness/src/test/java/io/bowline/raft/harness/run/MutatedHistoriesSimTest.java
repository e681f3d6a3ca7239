package io.bowline.raft.harness.run;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.checks.calls.CheckedCallHistory;
import io.bowline.raft.testkit.checks.calls.RecordedCall;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.checks.model.ReferenceLog;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.linearizability.Budget;
import io.bowline.raft.testkit.linearizability.LinearizabilityChecker;
import io.bowline.raft.testkit.linearizability.Operation;
import io.bowline.raft.testkit.linearizability.Verdict;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.workload.Ledger;
import io.bowline.raft.testkit.workload.LedgerAnswer;
import io.bowline.raft.testkit.workload.LedgerModel;
import io.bowline.raft.testkit.workload.LedgerOp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Cross-checks the two linearizability checkers: the one based on log indexes and the black-box
/// search. Both must accept histories from correct runs and reject mutated ones.
@Tag("long")
class MutatedHistoriesSimTest {
  /// A completed client call and its log index.
  private record ObservedCall(
      int slot,
      Request<LedgerOp> request,
      LedgerAnswer reply,
      long asked,
      long answered,
      long index) {
    ObservedCall replying(LedgerAnswer other, long at) {
      return new ObservedCall(slot, request, other, asked, answered, at);
    }

    ObservedCall during(long from, long to) {
      return new ObservedCall(slot, request, reply, from, to, index);
    }

    int account() {
      return request.value().account();
    }
  }

  /// Histories with fewer calls than this are skipped, because they offer too few places to
  /// introduce an error.
  private static final int MIN_HISTORY_SIZE = 60;

  /// A search limit that is large enough to decide whether a history is linearizable, but leaves
  /// little time for minimizing counterexamples, which this test does not need.
  private static final Budget VERDICTS_ONLY = new Budget(20_000, 64L << 20);

  private final Map<String, Integer> mutationCounts = new TreeMap<>();

  @Test
  void bothCheckersRejectMutatedHistories() {
    Prng random = new Prng(0x5107);
    int rejected = 0;
    for (long seed = 0x700; rejected < 500; seed++) {
      List<ObservedCall> good = goodRun(seed);
      if (good.size() < MIN_HISTORY_SIZE) {
        // Skip this seed. Its history is too short, because it was cut off at a command that got
        // no reply.
        continue;
      }
      assertThat(isAcceptedByIndex(good, good)).as("seed %x", seed).isTrue();
      assertThat(isAcceptedBySearch(good)).as("seed %x", seed).isTrue();
      for (int i = 0; i < 25; i++) {
        List<ObservedCall> bad = mutate(good, random);
        if (bad.isEmpty()) {
          // The randomly chosen kind of error could not be introduced into any call of this
          // history.
          continue;
        }
        assertThat(isAcceptedByIndex(good, bad))
            .as("seed %x, %s, by index", seed, mutationCounts)
            .isFalse();
        assertThat(isAcceptedBySearch(bad))
            .as("seed %x, %s, black-box search", seed, mutationCounts)
            .isFalse();
        rejected++;
      }
    }
    System.out.println("mutated histories rejected by both checkers: " + mutationCounts);
    assertThat(mutationCounts.values()).hasSize(5).allMatch(count -> count >= 40);
  }

  /// Returns a correct client history from a simulation. The run has no faults, so that the log can
  /// be reconstructed from the replies.
  private static List<ObservedCall> goodRun(long seed) {
    RunPlan plan =
        RunPlan.of(seed)
            .withNodes(3)
            .withClients(4)
            .withSchedule(FaultSchedule.none())
            // A short run suffices, because only the first replies are used.
            .withLength(Duration.ofSeconds(10));
    CampaignRun run = CampaignRun.ofOneGroup(plan, null);
    run.run().requirePassed();
    List<ObservedCall> seen = new ArrayList<>();
    for (RecordedCall<?> call : run.cluster().history().calls()) {
      if (!call.mayBeStale()
          && call.reply() instanceof LedgerAnswer reply
          && call.send(command -> command, (query, _) -> query) instanceof LedgerOp op) {
        Request<LedgerOp> request = new Request<>(op, call.isQuery());
        seen.add(
            new ObservedCall(
                call.slot(),
                request,
                reply,
                call.invokePosition(),
                call.returnPosition(),
                call.index()));
      }
    }
    return selfContainedPrefix(seen);
  }

  /// Returns up to 150 calls in log order, stopping at the first reply that depends on an
  /// unanswered command.
  private static List<ObservedCall> selfContainedPrefix(List<ObservedCall> seen) {
    seen.sort(
        Comparator.comparingLong(ObservedCall::index)
            .thenComparing(each -> each.request().query()));
    Map<Integer, LedgerAnswer> states = new TreeMap<>();
    List<ObservedCall> some = new ArrayList<>();
    for (ObservedCall each : seen.subList(0, Math.min(150, seen.size()))) {
      LedgerAnswer state = states.getOrDefault(each.account(), LedgerAnswer.EMPTY);
      state = each.request().query() ? state : state.after(each.request().value());
      if (!state.equals(each.reply())) {
        return some;
      }
      states.put(each.account(), state);
      some.add(each);
    }
    return some;
  }

  @SuppressWarnings("MixedMutabilityReturnType") // callers only read the list
  private List<ObservedCall> mutate(List<ObservedCall> good, Prng random) {
    String[] kinds = {"doubled", "exchanged", "lost", "out of time", "stale"};
    String kind = kinds[random.nextInt(kinds.length)];
    // Try several calls, because not every kind of error can be introduced into every call.
    for (int tries = 0; tries < 20; tries++) {
      List<ObservedCall> bad = new ArrayList<>(good);
      int at = random.nextInt(bad.size());
      if (mutate(kind, bad, at)) {
        mutationCounts.merge(kind, 1, Integer::sum);
        return bad;
      }
    }
    return List.of();
  }

  private static boolean mutate(String kind, List<ObservedCall> bad, int at) {
    ObservedCall one = bad.get(at);
    return switch (kind) {
      case "doubled" -> applyTwice(bad, at, one);
      case "exchanged" -> swapReplies(bad, at, one);
      case "lost" -> loseCommand(bad, one);
      case "out of time" -> violateRealTimeOrder(bad, at, one);
      default -> makeReadStale(bad, at, one);
    };
  }

  /// Changes a reply as if its command had been applied twice.
  private static boolean applyTwice(List<ObservedCall> bad, int at, ObservedCall one) {
    if (!one.request().query()) {
      bad.set(at, one.replying(one.reply().after(one.request().value()), one.index()));
    }
    return !one.request().query();
  }

  /// Swaps the replies of two commands on the same account.
  private static boolean swapReplies(List<ObservedCall> bad, int at, ObservedCall one) {
    for (int i = 0; i < bad.size() && !one.request().query(); i++) {
      ObservedCall other = bad.get(i);
      if (i != at && other.account() == one.account() && !other.request().query()) {
        bad.set(at, one.replying(other.reply(), one.index()));
        bad.set(i, other.replying(one.reply(), other.index()));
        return true;
      }
    }
    return false;
  }

  /// Changes later replies as if the command had been lost. Returns whether a subsequent call
  /// observes the loss.
  private static boolean loseCommand(List<ObservedCall> bad, ObservedCall one) {
    if (one.request().query()) {
      return false;
    }
    List<ObservedCall> order = new ArrayList<>(bad);
    order.sort(
        Comparator.comparingLong(ObservedCall::index)
            .thenComparing(seen -> seen.request().query()));
    LedgerAnswer state = LedgerAnswer.EMPTY;
    boolean seen = false;
    for (ObservedCall each : order) {
      if (each.account() == one.account() && !each.equals(one)) {
        state = each.request().query() ? state : state.after(each.request().value());
        if (each.index() > one.index() && each.asked() > one.answered()) {
          seen = true;
        }
        if (each.index() > one.index()) {
          bad.set(bad.indexOf(each), each.replying(state, each.index()));
        }
      }
    }
    return seen;
  }

  /// Moves a command's invocation to after the acknowledgement of a command that follows it in the
  /// log.
  private static boolean violateRealTimeOrder(List<ObservedCall> bad, int at, ObservedCall one) {
    for (ObservedCall later : bad) {
      boolean followsInLog = later.index() > one.index() && later.account() == one.account();
      if (followsInLog && !later.request().query() && !one.request().query()) {
        bad.set(at, one.during(later.answered() + 1, later.answered() + 2));
        return true;
      }
    }
    return false;
  }

  /// Makes a query miss a write that was acknowledged before the query started.
  private static boolean makeReadStale(List<ObservedCall> bad, int at, ObservedCall one) {
    for (ObservedCall write : bad) {
      boolean before = write.answered() < one.asked() && write.account() == one.account();
      if (one.request().query() && before && !write.request().query()) {
        bad.set(at, one.replying(before(bad, write), write.index() - 1));
        return true;
      }
    }
    return false;
  }

  private static LedgerAnswer before(List<ObservedCall> all, ObservedCall write) {
    List<ObservedCall> order = new ArrayList<>(all);
    order.removeIf(seen -> seen.request().query() || seen.account() != write.account());
    order.sort(Comparator.comparingLong(ObservedCall::index));
    int place = order.indexOf(write);
    return place == 0 ? LedgerAnswer.EMPTY : order.get(place - 1).reply();
  }

  /// Returns whether the checker that uses log indexes accepts a history, given the log
  /// reconstructed from the unmodified history `truth`.
  private static boolean isAcceptedByIndex(List<ObservedCall> truth, List<ObservedCall> observed) {
    ServiceRunContext<LedgerOp, LedgerAnswer> service =
        new ServiceRunContext<>(new Simulation(1), new Ledger(), Names.GROUP);
    try {
      List<ObservedCall> log = new ArrayList<>(truth);
      log.removeIf(seen -> seen.request().query());
      log.sort(Comparator.comparingLong(ObservedCall::index));
      // The indexes of an old cluster do not start at 1.
      service.referenceLog().startAfter(log.isEmpty() ? 0 : log.getFirst().index() - 1);
      for (ObservedCall seen : log) {
        long serial = truth.indexOf(seen) + 1L;
        service
            .referenceLog()
            .applied(
                0,
                new ReferenceLog.Applied(seen.index(), 0, serial, 0, 0),
                seen.request().value(),
                seen.reply());
      }
      replay(observed, service.history());
      return true;
    } catch (SimulationFailure _) {
      return false;
    }
  }

  private static void replay(
      List<ObservedCall> observed, CheckedCallHistory<LedgerOp, LedgerAnswer> history) {
    record Moment(long at, Runnable what) {}
    List<Moment> moments = new ArrayList<>();
    for (int i = 0; i < observed.size(); i++) {
      long serial = i + 1L;
      ObservedCall seen = observed.get(i);
      Outcome<LedgerAnswer> outcome =
          new Outcome.Committed<>(new FoundingId(0, 0), seen.index(), seen.reply());
      AtomicReference<RecordedCall<LedgerOp>> call = new AtomicReference<>();
      moments.add(
          new Moment(
              seen.asked(), () -> call.set(history.invoked(seen.slot(), seen.request(), serial))));
      moments.add(
          new Moment(
              seen.answered(), () -> history.returned(requireNonNull(call.get()), outcome, null)));
    }
    moments.sort(Comparator.comparingLong(Moment::at));
    moments.forEach(moment -> moment.what().run());
  }

  private static boolean isAcceptedBySearch(List<ObservedCall> observed) {
    List<Operation<Request<LedgerOp>, LedgerAnswer>> history = new ArrayList<>();
    for (ObservedCall seen : observed) {
      history.add(
          new Operation<>(
              seen.slot(),
              seen.request(),
              seen.reply(),
              seen.asked(),
              seen.answered(),
              2 * seen.index() + (seen.request().query() ? 1 : 0)));
    }
    Verdict<Request<LedgerOp>, LedgerAnswer> verdict =
        new LinearizabilityChecker<>(new LedgerModel(), VERDICTS_ONLY).check(history);
    assertThat(verdict).isNotInstanceOf(Verdict.GaveUp.class);
    return verdict instanceof Verdict.Linearizable;
  }
}
