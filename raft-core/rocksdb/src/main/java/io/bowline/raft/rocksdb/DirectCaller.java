package io.bowline.raft.rocksdb;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.model.Reply;
import io.bowline.raft.runtime.call.CallOutcome;
import io.bowline.raft.runtime.date.GroupDate;
import io.bowline.raft.runtime.service.TimerFailedException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/// Stands in for the node in a unit test, and serves as each batch of one command.
final class DirectCaller implements CommittedBatch<Command, Reply> {
  static final Instant FIRST_DATE = Instant.parse("2030-01-01T00:00:00Z");

  private final RocksStateMachine<Command, Reply> machine;
  private final TypedApplication application;
  private long index;
  private long timeNanos;
  private Command command = Command.tick();
  private Reply reply = Reply.tick();
  private boolean awaitsReply;

  /// Why the handler of the current command failed, if it was rejected for that.
  private @Nullable Exception commandFailure;

  /// The first exception of a timer before the current command, if it must fail the test.
  private @Nullable TimerFailedException timerFailure;

  DirectCaller(RocksStateMachine<Command, Reply> machine, TypedApplication application) {
    this.machine = machine;
    this.application = application;
    application.failureListener = this::onHandlerFailure;
  }

  private void onHandlerFailure(Exception failure) {
    if (!(failure instanceof TimerFailedException timer)) {
      commandFailure = failure;
    } else if (timerFailure == null
        && !(timer.getCause() instanceof Rejection)
        // Without the safeguards, a failed timer is retried, as it is on a node.
        && application.rejections.rules.hasSafeDefaults()) {
      timerFailure = timer;
    }
  }

  <Q, A> A call(CommandType<Q, A> type, Q request) {
    apply(transfer(request, type.requests(), Command.codec(machine.commandTypes())));
    if (reply.rejection().isPresent()) {
      Rejection rejection = new Rejection(reply.rejection().get());
      if (commandFailure != null) {
        rejection.initCause(commandFailure);
      }
      throw rejection;
    }
    return transfer(reply, Reply.codec(machine.commandTypes()), type.replies());
  }

  <Q, A> A call(QueryType<Q, A> type, Q request) {
    for (QueryType.Handler<?, ?> handler : machine.queryHandlers()) {
      if (handler.type().name().equals(type.name())) {
        return answer(handler, type, request);
      }
    }
    throw new IllegalArgumentException(
        "the service has no " + type + ": add it with lookup or scan");
  }

  private static <Q, A, P, B> A answer(
      QueryType.Handler<P, B> handler, QueryType<Q, A> type, Q request) {
    P received = transfer(request, type.requests(), handler.type().requests());
    B answer = unchecked(() -> handler.answerer().answer(received));
    return transfer(answer, handler.type().replies(), type.replies());
  }

  <Q> SortedMap<String, Q> pending(CallTable<Q, ?> table) {
    var _ = application.callTable(table.name());
    SortedMap<String, Q> pending = new TreeMap<>();
    machine
        .inspect(view -> view.scan(table.requests).toList())
        .forEach(call -> pending.put(call.getKey(), call.getValue()));
    return pending;
  }

  <R> void complete(CallTable<?, R> table, String key, R result) {
    CallOutcome outcome =
        machine
            .inspect(view -> table.outcome(view, key, result))
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "no call '%s' of %s awaits a result; the pending keys are %s"
                        .formatted(key, table, pending(table).keySet())));
    apply(outcome.toCommand().toCommand());
    if (machine.inspect(view -> table.isUnsettled(view, key))) {
      throw new IllegalStateException(
          "the handler of "
              + table
              + " has rejected the result, so the call stays pending. Make the handler return, to"
              + " ignore the result");
    }
  }

  void setNow(Instant date) {
    if (!application.declaration.usesDates()) {
      throw new IllegalStateException("the service has no date: add RocksService.usingDates()");
    }
    long offset = date.toEpochMilli() - GroupDate.toMillis(timeNanos);
    GroupDate before = machine.inspect(RocksView::storedDate);
    if (before != null && date.toEpochMilli() < before.millisAt(timeNanos)) {
      // After a small step back, the date would only stand still.
      apply(GroupDate.correction(offset - Duration.ofDays(1).toMillis()).toCommand());
    }
    apply(GroupDate.correction(offset).toCommand());
    letPass(Duration.ZERO);
  }

  void letPass(Duration duration) {
    if (duration.isNegative()) {
      throw new IllegalArgumentException("duration=" + duration + ": pass zero or more");
    }
    long end = Math.addExact(timeNanos, duration.toNanos());
    var due = machine.inspect(application::nextDeadline);
    while (due.isPresent() && due.getAsLong() <= end) {
      timeNanos = Math.max(timeNanos, due.getAsLong());
      apply(Command.tick());
      due = machine.inspect(application::nextDeadline);
    }
    timeNanos = end;
  }

  private void apply(Command next) {
    command = next;
    awaitsReply = true;
    commandFailure = null;
    timerFailure = null;
    index++;
    try {
      var _ =
          unchecked(() -> {
            machine.apply(this);
            return reply;
          });
    } catch (TimerFailedException e) {
      timerFailure = e;
    }
    if (timerFailure != null) {
      // The node's message is redacted, and refers to a log that a unit test does not have.
      Throwable cause = timerFailure.getCause();
      throw new IllegalStateException(timerFailure.timer() + " threw " + cause, cause);
    }
  }

  private static <S, T> T transfer(S value, Codec<S> sender, Codec<T> receiver) {
    return receiver.decode(ByteBuffer.wrap(sender.encode(value)).asReadOnlyBuffer());
  }

  private static <T> T unchecked(Callable<T> handler) {
    try {
      return handler.call();
    } catch (Exception e) {
      throw e instanceof RuntimeException thrown ? thrown : new IllegalStateException(e);
    }
  }

  @Override
  public boolean next() {
    return awaitsReply;
  }

  @Override
  public long index() {
    return index;
  }

  @Override
  public long timeNanos() {
    return timeNanos;
  }

  @Override
  public int featureLevel() {
    return Membership.FEATURE_LEVEL;
  }

  @Override
  public int applicationLevel() {
    return machine.serviceDeclaration().supportedLevel();
  }

  @Override
  public Command command() {
    return command;
  }

  @Override
  public void reply(Reply given) {
    reply = given;
    awaitsReply = false;
  }
}
