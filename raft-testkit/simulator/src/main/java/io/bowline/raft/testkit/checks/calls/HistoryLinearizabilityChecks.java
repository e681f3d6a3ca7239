package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.model.ModelClock;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.linearizability.HistoryText;
import io.bowline.raft.testkit.linearizability.LinearizabilityChecker;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.linearizability.Operation;
import io.bowline.raft.testkit.linearizability.TextForm;
import io.bowline.raft.testkit.linearizability.Verdict;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.workload.SyntheticService;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Checks that a run's client calls are linearizable, using only requests, replies and their
/// timing. Other checks trust the log index in each reply, so this one finds bugs that they miss
/// when a node reports a wrong index.
public final class HistoryLinearizabilityChecks {
  private HistoryLinearizabilityChecks() {}

  /// Fails the run and saves the history to a file if the history is not linearizable.
  public static <S, C, R> void check(
      ServiceRunContext<C, R> service, Model<S, Request<C>, R> model) {
    check(service.simulation(), new LinearizabilityChecker<>(model), operations(service));
  }

  static <I, O> void check(
      Simulation simulation,
      LinearizabilityChecker<?, I, O> checker,
      List<Operation<I, O>> history) {
    Verdict<I, O> verdict = checker.check(history);
    if (verdict instanceof Verdict.Linearizable) {
      return;
    }
    if (verdict instanceof Verdict.GaveUp) {
      throw simulation.failure(
          SimulationFailure.HISTORY_UNDECIDED,
          "no violation was found, but the linearizability search "
              + verdict
              + ". Shorten the history with @SimTest(operations = ...) or"
              + " RunPlan.withMaxOperations, or partition it with Model.key");
    }
    String name = String.format(Locale.ROOT, "%X.history", simulation.seed());
    Path file = Path.of(System.getProperty("bowline.histories", "target/sim"), name);
    HistoryText<I, O> text = new HistoryText<>(TextForm.forReaders(), TextForm.forReaders());
    try {
      var _ = checker.require(history, text, file);
    } catch (AssertionError bad) {
      throw FailureKind.SERVICE.mark(
          simulation.failure("HISTORY_LINEARIZABLE", String.valueOf(bad.getMessage())));
    }
  }

  /// Converts the calls to operations. Omits rejected calls, which had no effect, and stale reads,
  /// which guarantee no order. Keeps unanswered calls because they may have taken effect.
  static <C, R> List<Operation<Request<C>, R>> operations(ServiceRunContext<C, R> service) {
    List<Operation<Request<C>, R>> operations = new ArrayList<>();
    for (RecordedCall<C> call : service.history().calls()) {
      if (call.state() != CheckedCallHistory.State.REFUSED && !call.mayBeStale) {
        operations.add(operation(service, call));
      }
    }
    // A tick or a leader task may change what clients see, except in a synthetic service.
    if (!(service.application() instanceof SyntheticService)) {
      for (LeaderCommands.Proposed<C> own : service.leaderCommands().all()) {
        long index = service.referenceLog().indexOf(own.serial());
        if (index != 0) {
          Request<C> request = new Request<>(own.command(), false);
          operations.add(
              new Operation<>(
                  own.slot(), request, null, own.position(), Operation.NEVER, 2 * index));
        }
      }
    }
    operations.removeIf(one -> ModelClock.hides(one.input().value(), one.output()));
    return operations;
  }

  // The cast is safe because the history holds only replies of type R.
  @SuppressWarnings("unchecked")
  private static <C, R> Operation<Request<C>, R> operation(
      ServiceRunContext<C, R> service, RecordedCall<C> call) {
    @Nullable R reply = (R) call.reply();
    long returned = reply == null ? Operation.NEVER : call.returnPosition();
    long hint =
        call.isQuery() ? 2 * call.index() + 1 : 2 * service.referenceLog().indexOf(call.serial());
    if (call.isQuery() && reply == null) {
      // The hint tells the linearizability search where in the log a call probably took effect.
      // That is unknown for a query without a reply.
      hint = 0;
    }
    return new Operation<>(
        call.slot(), call.request(), reply, call.invokePosition(), returned, Math.max(0, hint));
  }
}
