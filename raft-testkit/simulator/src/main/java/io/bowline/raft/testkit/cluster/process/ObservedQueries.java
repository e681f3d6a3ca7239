package io.bowline.raft.testkit.cluster.process;

import static io.bowline.raft.testkit.values.ValueText.printable;

import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.checks.calls.TypedQueryChecks;
import io.bowline.raft.testkit.checks.coverage.ReadCoverage;
import io.bowline.raft.testkit.checks.model.CommandList.Read;
import io.bowline.raft.testkit.checks.model.LateReadCheck;
import io.bowline.raft.testkit.checks.model.TimedModel;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.service.Seam;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.workload.ForeignCode;
import io.bowline.raft.watch.WatchProtocol;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Wraps the typed query handlers of one replica, and checks its views and signals.
///
/// A view must be open while its handler runs, be closed once, and be closed before a restore and
/// before the node counts as closed.
///
/// A waiting query must not become ready without a signal. Each request that was found not ready is
/// therefore answered again after every batch, until it is ready.
final class ObservedQueries {
  private static final int MAX_WAITING_REQUESTS = 16;

  private record Waiting<Q, A>(QueryType.Handler<Q, A> handler, Q request, String topic) {
    boolean isReady() {
      A reply = TypedQueryChecks.answerDirectly(handler, handler.type(), request);
      return reply != null && handler.type().waiting().orElseThrow().ready().test(request, reply);
    }
  }

  private final ServiceRunContext<?, ?> service;
  private final ReplicaClock clock;
  private final Simulation simulation;
  private final TypedQueryChecks checks;
  private final int slot;
  private final ForeignCode userCode;
  private final LongSupplier lastCommand;
  private final List<QueryType.Handler<?, ?>> handlers = new ArrayList<>();

  /// The most recent requests that are not ready, by their encoding.
  private final SequencedMap<Payload, Waiting<?, ?>> waiting = new LinkedHashMap<>();

  /// The keys that the current batch has signalled.
  private final List<String> signals = new ArrayList<>();

  private int openViews;

  ObservedQueries(
      ServiceRunContext<?, ?> service,
      int slot,
      Replica<?, ?> replica,
      ForeignCode userCode,
      LongSupplier lastCommand,
      ReplicaClock clock) {
    this.service = service;
    this.clock = clock;
    this.simulation = service.simulation();
    this.checks = service.history().typedQueries();
    this.slot = slot;
    this.userCode = userCode;
    this.lastCommand = lastCommand;
    if (replica instanceof QueryableStateMachine<?, ?> queryable) {
      for (QueryType.Handler<?, ?> handler : queryable.queryHandlers()) {
        boolean isPredicted = hasTimedModel(service.application(), handler.type());
        handlers.add(
            isPredicted
                ? wrap(clock.pin(handler), () -> checkLateReads(handler))
                : wrap(handler, () -> {}));
      }
    }
  }

  /// Returns whether a model that knows the time checks the query's replies.
  private static boolean hasTimedModel(Served<?, ?> service, QueryType<?, ?> type) {
    return service.timeTransition() != null
        && service.typedQueries().stream()
            .anyMatch(query -> query.expected() != null && query.type().name().equals(type.name()));
  }

  /// A pinned clock hides what a handler does after a deadline, so it also runs at the node's time.
  private void checkLateReads(QueryType.Handler<?, ?> handler) {
    checks.predictedReads(handler.type()).forEach(read -> checkLateRead(handler, read));
  }

  private <Q, A> void checkLateRead(QueryType.Handler<?, ?> handler, Read<Q, A> read) {
    QueryType<Q, A> type = read.query().type();
    checkLateRead(
        read.request(),
        read,
        read::expectedIn,
        () -> TypedQueryChecks.answerDirectly(handler, type, read.request()));
  }

  /// Runs the [LateReadCheck] at the node's estimate of the time.
  ///
  /// @param read the typed read, or null for a plain query
  void checkLateRead(
      Object request,
      @Nullable Read<?, ?> read,
      Function<Object, @Nullable Object> expected,
      Supplier<@Nullable Object> handler) {
    TimedModel<?, ?, ?> model = service.referenceLog().timedModel();
    if (model == null) {
      return;
    }
    long index = lastCommand.getAsLong();
    long now = clock.estimate();
    LateReadCheck.Mismatch wrong =
        model
            .lateReadsAfter(index, service.referenceLog().timeAt(index))
            .find(
                now,
                expected,
                nanos -> clock.showing(() -> nanos, handler::get),
                () -> service.nextDeadline(List.of(slot)).orElse(Long.MAX_VALUE) <= now);
    if (wrong != null) {
      if (read != null) {
        service.onCheckFailed(index, read.at(now));
      }
      throw FailureKind.SERVICE.mark(
          failure(
              "MODEL",
              ("answers " + (read == null ? "a query" : read.query().type()))
                  + (" of " + printable(request) + " at index " + index + " and " + now + " ns")
                  + (" with " + printable(wrong.actual()))
                  + ("; the model expects " + printable(wrong.before()))
                  + (wrong.after() == null
                      ? ""
                      : " or, after the overdue timers, "
                          + printable(wrong.after())
                          + "; "
                          + LateReadCheck.REMEDY)));
    }
  }

  List<QueryType.Handler<?, ?>> handlers() {
    return handlers;
  }

  private <Q, A> QueryType.Handler<Q, A> wrap(QueryType.Handler<Q, A> handler, Runnable onRead) {
    if (handler.answerer() instanceof QueryType.OnView<?, Q, A> onView) {
      return wrap(handler, onView, onRead);
    }
    return handler
        .type()
        .handledBy(request -> {
          checks.onHandlerCalled(handler, lastCommand.getAsLong());
          onRead.run();
          userCode.called(Seam.QUERY);
          rememberIfWaiting(handler, request);
          return handler.answerer().answer(request);
        });
  }

  private <V extends AutoCloseable, Q, A> QueryType.Handler<Q, A> wrap(
      QueryType.Handler<Q, A> handler, QueryType.OnView<V, Q, A> onView, Runnable onRead) {
    return handler
        .type()
        .handledOnView(
            () -> {
              checks.onHandlerCalled(handler, lastCommand.getAsLong());
              onRead.run();
              return new View<>(onView.opener().call());
            },
            (view, request, cancelled) -> {
              if (view.closed) {
                throw failure("VIEW_IS_OPEN", "closed a view before its handler ran");
              }
              view.wasRead = true;
              userCode.called(Seam.QUERY);
              simulation
                  .marks()
                  .hitIf(
                      view.index < lastCommand.getAsLong(), ReadCoverage.VIEW_READ_BEHIND_WRITES);
              rememberIfWaiting(handler, request);
              return onView.answerer().answer(view.inner, request, cancelled);
            });
  }

  @SuppressWarnings("try") // close() throws whatever the user's view throws.
  private final class View<V extends AutoCloseable> implements AutoCloseable {
    final V inner;
    final long index = lastCommand.getAsLong();
    boolean wasRead;
    boolean closed;

    View(V inner) {
      this.inner = inner;
      openViews++;
    }

    @Override
    public void close() throws Exception {
      if (closed) {
        throw failure("VIEW_IS_OPEN", "closed a view twice");
      }
      closed = true;
      openViews--;
      simulation.marks().hitIf(!wasRead, ReadCoverage.VIEW_READ_CANCELLED);
      inner.close();
    }
  }

  /// Checks that no view is open when the state is about to be replaced or released.
  void requireNoView(String event) {
    if (openViews > 0) {
      throw failure("VIEW_IS_OPEN", event + " while " + openViews + " views were open");
    }
  }

  void onRestore() {
    requireNoView("began a restore");
    waiting.clear();
  }

  private <Q, A> void rememberIfWaiting(QueryType.Handler<Q, A> handler, Q request) {
    QueryType<Q, A> type = handler.type();
    if (type.waiting().isEmpty()) {
      return;
    }
    Waiting<Q, A> watch = new Waiting<>(handler, request, WatchProtocol.topicOf(type, request));
    if (!watch.isReady()) {
      waiting.put(Payload.of(type.requests().encode(request)), watch);
    }
    if (waiting.size() > MAX_WAITING_REQUESTS) {
      waiting.pollFirstEntry();
    }
  }

  void onSignal(String key) {
    signals.add(key);
  }

  void onBatchApplied() {
    waiting.values().removeIf(this::becameReady);
    signals.clear();
  }

  private boolean becameReady(Waiting<?, ?> watch) {
    boolean ready = watch.isReady();
    if (ready && signals.stream().noneMatch(key -> key.startsWith(watch.topic()))) {
      throw FailureKind.SERVICE.mark(
          failure(
              "WATCH_IS_SIGNALLED",
              ("applied up to index " + lastCommand.getAsLong() + ", which made ")
                  + (watch.handler().type() + " ready for the request '" + watch.request() + "'")
                  + (", but signalled only " + signals)
                  + ". Call tx.signal, or batch.signal in a plain state machine, with "
                  + (watch.topic().isEmpty()
                      ? "any key"
                      : "a key that starts with '" + watch.topic() + "'")));
    }
    return ready;
  }

  private SimulationFailure failure(String check, String what) {
    return simulation.failure(check, Names.id(slot) + " " + what);
  }
}
