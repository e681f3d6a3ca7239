package io.bowline.raft.testkit.checks.calls;

import static io.bowline.raft.testkit.values.ValueText.printable;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.coverage.ReadCoverage;
import io.bowline.raft.testkit.checks.model.CommandList.Read;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.workload.SerialCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Checks the outcomes of typed reads and watches, for any service. A model, if the test has one,
/// checks a read first.
///
/// Whenever a replica runs a handler or opens a view, each pending call of that query is also
/// answered directly from the replica's state. A call's reply must equal the direct answer at the
/// index that its outcome names, and that index must satisfy its read mode. A view that changes
/// after it was opened therefore fails the check too.
public final class TypedQueryChecks {
  private final Simulation simulation;
  private final ReplyOrderChecks<?, ?> order;
  private final ReadModeGenerator readModes;
  private final List<Call<?, ?>> pending = new ArrayList<>();

  /// The indexes of all applied commands. Other entries do not change the state.
  private final TreeSet<Long> commands = new TreeSet<>();

  /// Required by [RecordedCall], which here only describes a call and is never sent.
  private final SerialCodec<String> descriptions;

  private boolean ended;
  private boolean answersMayDiffer;

  TypedQueryChecks(
      Simulation simulation, ReplyOrderChecks<?, ?> order, ReadModeGenerator readModes) {
    this.simulation = simulation;
    this.order = order;
    this.descriptions = new SerialCodec<>(simulation, Codec.utf8());
    this.readModes = readModes;
  }

  /// Accepts the direct answer of any replica, because two versions may answer differently.
  void allowDifferentAnswers() {
    answersMayDiffer = true;
  }

  /// Chooses a read mode. Many accept any state, so that lagging replicas have open views too.
  public ReadMode nextMode(Prng random) {
    ReadMode.AtLeast newest = order.newest();
    return newest != null && random.nextBoolean()
        ? new ReadMode.AtLeast(newest.founding(), 0)
        : readModes.next(newest);
  }

  /// Starts a read with `start`, and checks its outcome.
  public <Q, A> CompletableFuture<Outcome<A>> read(
      ProcessLifetime caller,
      Read<Q, A> read,
      ReadMode mode,
      Consumer<Outcome<A>> modelCheck,
      Supplier<CompletableFuture<Outcome<A>>> start) {
    Call<Q, A> call = new Call<>(caller, read.query().type(), read.request(), mode, null);
    call.predicted = read.query().expected() == null ? null : read;
    return call.run(start, modelCheck);
  }

  /// Returns the pending reads of a query whose replies the model checks.
  public List<Read<?, ?>> predictedReads(QueryType<?, ?> type) {
    return calls().stream()
        .filter(call -> call.predicted != null && call.type.name().equals(type.name()))
        .<Read<?, ?>>map(call -> call.predicted)
        .toList();
  }

  /// Starts a watch with `start`, and checks its outcome.
  public <Q, A> CompletableFuture<Outcome<A>> watch(
      ProcessLifetime caller,
      QueryType<Q, A> type,
      Q request,
      Duration maxWait,
      Supplier<CompletableFuture<Outcome<A>>> start) {
    return new Call<>(caller, type, request, ReadMode.linearizable(), maxWait).run(start, _ -> {});
  }

  /// Records that a replica has applied the command at this index.
  public void onCommand(long index) {
    commands.add(index);
  }

  /// Records the direct answers of a replica whose last command has this index.
  public void onHandlerCalled(QueryType.Handler<?, ?> handler, long lastCommand) {
    for (Call<?, ?> call : calls()) {
      if (call.type.name().equals(handler.type().name())) {
        call.recordAnswer(handler, lastCommand);
      }
    }
  }

  private List<Call<?, ?>> calls() {
    pending.removeIf(call -> call.caller.isDead());
    return List.copyOf(pending);
  }

  /// The number of pending calls, each of which may use a node's capacity for one read.
  int pendingCalls() {
    return pending.size();
  }

  /// The number of pending calls of one machine.
  public int pendingCalls(int slot) {
    return (int) calls().stream().filter(call -> call.caller.slot() == slot).count();
  }

  /// Whether a read on one of these machines has no outcome yet.
  public boolean hasPendingRead(IntPredicate slots) {
    return calls().stream()
        .anyMatch(call -> call.maxWait == null && slots.test(call.caller.slot()));
  }

  /// Whether a watch on one of these machines still waits, although the handlers find it ready.
  public boolean hasReadyWatch(IntPredicate slots, List<QueryType.Handler<?, ?>> handlers) {
    return calls().stream()
        .filter(call -> call.maxWait != null && slots.test(call.caller.slot()))
        .anyMatch(call -> handlers.stream().anyMatch(call::isReady));
  }

  /// Cancels the calls on these machines, and stops the workloads.
  public void end(IntPredicate slots) {
    ended = true;
    for (Call<?, ?> call : calls()) {
      if (slots.test(call.caller.slot())) {
        simulation.run(() -> Objects.requireNonNull(call.future).cancel(false));
      }
    }
  }

  public boolean isEnded() {
    return ended;
  }

  /// Checks that a closed node has completed every call made to it.
  void requireAllCompleted(int slot) {
    for (Call<?, ?> call : calls()) {
      if (call.caller.slot() == slot) {
        throw simulation.failure(
            "CLOSED_TELLS_ALL", call.record + " is still pending after its node closed");
      }
    }
  }

  /// Answers outside the node, or returns null if the handler refuses the request.
  @SuppressWarnings("unchecked") // A service uses one pair of types for each query name.
  public static <Q, A> @Nullable A answerDirectly(
      QueryType.Handler<?, ?> handler, QueryType<Q, A> type, Q request) {
    try {
      return handler.type().name().equals(type.name())
          ? ((QueryType.Handler<Q, A>) handler).answerer().answer(request)
          : null;
    } catch (Exception _) {
      // The service refuses the query.
      return null;
    }
  }

  private final class Call<Q, A> {
    final ProcessLifetime caller;
    final QueryType<Q, A> type;
    final Q request;
    final RecordedCall<String> record;

    /// Null for a read.
    final @Nullable Duration maxWait;

    /// The encoded direct answers, by the index of the replica's last command.
    final TreeMap<Long, Set<Payload>> answers = new TreeMap<>();

    final long termBefore = simulation.marks().newestTerm;
    @Nullable CompletableFuture<Outcome<A>> future;

    /// Null unless this is a read with an expected reply.
    @Nullable Read<Q, A> predicted;

    Call(
        ProcessLifetime caller,
        QueryType<Q, A> type,
        Q request,
        ReadMode mode,
        @Nullable Duration maxWait) {
      this.caller = caller;
      this.type = type;
      this.request = request;
      this.maxWait = maxWait;
      Request<String> text = new Request<>(type.name() + " " + request, true);
      this.record =
          new RecordedCall<>(
              0, text, caller.slot(), simulation.now(), order.acknowledged(), 0, descriptions);
      record.mode = mode;
    }

    CompletableFuture<Outcome<A>> run(
        Supplier<CompletableFuture<Outcome<A>>> start, Consumer<Outcome<A>> modelCheck) {
      CompletableFuture<Outcome<A>> started = start.get();
      future = started;
      pending.add(this);
      CompletableFuture<Outcome<A>> checked = new CompletableFuture<>();
      var _ =
          started.whenComplete((outcome, thrown) -> {
            pending.remove(this);
            if (!caller.isDead() && !started.isCancelled()) {
              modelCheck.accept(outcome);
              check(outcome, thrown);
              checked.complete(outcome);
            }
          });
      var _ = checked.whenComplete((_, _) -> started.cancel(false));
      return checked;
    }

    void recordAnswer(QueryType.Handler<?, ?> handler, long lastCommand) {
      boolean isKnown = answers.containsKey(lastCommand) && !answersMayDiffer;
      A answer = isKnown ? null : answerDirectly(handler, type, request);
      if (answer != null) {
        answers.computeIfAbsent(lastCommand, _ -> new LinkedHashSet<>()).add(encode(answer));
      }
    }

    private Payload encode(A reply) {
      return Payload.of(type.replies().encode(reply));
    }

    boolean isReady(QueryType.Handler<?, ?> handler) {
      A answer = answerDirectly(handler, type, request);
      return answer != null && isReady(answer);
    }

    private boolean isReady(A reply) {
      return type.waiting().orElseThrow().ready().test(request, reply);
    }

    private void check(@Nullable Outcome<A> outcome, @Nullable Throwable thrown) {
      if (outcome instanceof Outcome.Committed<A> done) {
        order.requireIndex(record, done);
        requireStateAtIndex(done);
        if (maxWait != null && isReady(done.reply())) {
          boolean hasWaited = answers.size() > 1;
          simulation.marks().hitIf(hasWaited, ReadCoverage.WATCH_WOKEN);
          simulation
              .marks()
              .hitIf(
                  hasWaited && termBefore != simulation.marks().newestTerm,
                  ReadCoverage.WATCH_ACROSS_LEADERS);
        } else {
          requireWaitIsOver(outcome);
        }
      } else if (outcome instanceof Outcome.NotCommitted<A> not) {
        if (not.refusal() instanceof Refusal.TimedOut
            || not.refusal() instanceof Refusal.NotLeader
            || not.refusal() instanceof Refusal.Unconfirmed) {
          requireWaitIsOver(outcome);
        }
      } else {
        throw simulation.failure(
            "THREE_OUTCOMES", record + " ended with " + (thrown == null ? outcome : thrown));
      }
    }

    private void requireStateAtIndex(Outcome.Committed<A> done) {
      long lastCommand = Objects.requireNonNullElse(commands.floor(done.index()), 0L);
      Map.Entry<Long, Set<Payload>> expected = answers.floorEntry(done.index());
      if (expected == null
          || expected.getKey() != lastCommand
          || !expected.getValue().contains(encode(done.reply()))) {
        throw FailureKind.SERVICE.mark(
            simulation.failure(
                "READ_IS_STATE",
                record
                    + " returned "
                    + printable(done)
                    + ", which is not the state at that index. A handler must be deterministic, and"
                    + " later commands must not change a view"));
      }
    }

    private void requireWaitIsOver(Outcome<A> outcome) {
      // The caller's clock may run up to 10% fast.
      if (maxWait != null && simulation.now() - record.invoked < maxWait.toNanos() / 10 * 9) {
        throw simulation.failure(
            "WATCH_WAITS", record + " ended with " + outcome + " before its limit of " + maxWait);
      }
    }
  }
}
