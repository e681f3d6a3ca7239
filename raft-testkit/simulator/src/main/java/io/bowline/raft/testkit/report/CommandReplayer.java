package io.bowline.raft.testkit.report;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.TimedStateMachine;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.runtime.call.CallStore;
import io.bowline.raft.runtime.call.CallStore.AppliedResult;
import io.bowline.raft.testkit.checks.calls.TypedQueryChecks;
import io.bowline.raft.testkit.checks.model.CommandList;
import io.bowline.raft.testkit.checks.model.CommandList.Read;
import io.bowline.raft.testkit.checks.model.LateReadCheck;
import io.bowline.raft.testkit.checks.model.ModelClock;
import io.bowline.raft.testkit.checks.model.QueryModel;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.report.Finding.Problem;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.service.Served;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// Applies a list of commands to a new state machine, outside the simulator, and finds the first
/// failure. It checks either the model and the invariant, or that two machines agree.
final class CommandReplayer<C, R> {
  private final Served<C, R> service;
  private final boolean comparesMachines;

  CommandReplayer(Served<C, R> service, boolean comparesMachines) {
    this.service = service;
    this.comparesMachines = comparesMachines;
  }

  /// Applies each command in a batch of its own, as a unit test does. Returns null if all pass.
  @Nullable Finding replay(CommandList list) {
    return replay(list, false);
  }

  /// Like [#replay(CommandList)], but with all commands in one batch.
  @Nullable Finding replayAsOneBatch(CommandList list) {
    return replay(list, true);
  }

  private @Nullable Finding replay(CommandList list, boolean isOneBatch) {
    try {
      Pass first = new Pass(list, null);
      Finding found = first.run(isOneBatch);
      // The second machine starts only now, so that a wall clock has moved on.
      return comparesMachines ? new Pass(list, first).run(isOneBatch) : found;
    } catch (Exception | Error _) {
      return null; // The model, apply or a codec cannot handle this list, which is another failure.
    }
  }

  /// One state machine and its batches. As in the simulator, the checks run inside the reply.
  private final class Pass implements CommittedBatch<C, R> {
    private final CommandList list;
    private final @Nullable Pass reference;
    private final Replica<C, R> machine = service.replica();
    private final @Nullable Model<Object, Request<C>, R> model = model();
    private final ModelClock clock = new ModelClock(service);
    private final Map<Object, Object> modelStates = new HashMap<>();
    private final List<byte[]> replies = new ArrayList<>();
    private final List<Long> hashes = new ArrayList<>();
    private final List<AppliedResult> results = new ArrayList<>();
    private OptionalLong readNanos = OptionalLong.empty();
    private int position = -1;
    private int batchEnd;
    private @Nullable Problem problem;

    Pass(CommandList list, @Nullable Pass reference) {
      this.list = list;
      this.reference = reference;
      if (machine instanceof CallStore calls) {
        calls.setResultListener(results::add);
      }
    }

    @Nullable Finding run(boolean isOneBatch) throws Exception {
      List<QueryType.Handler<?, ?>> handlers = List.of();
      if (machine instanceof QueryableStateMachine<?, ?> queryable) {
        queryable.attachClock(() -> readNanos.orElse(timeNanos()));
        handlers = queryable.queryHandlers();
      }
      boolean leftTimersDue = false;
      while (problem == null && batchEnd < list.size()) {
        long time = list.entries().get(batchEnd).timeNanos();
        boolean wasDue = hasTimerDueAt(time);
        batchEnd = isOneBatch ? list.size() : batchEnd + 1;
        machine.apply(this);
        leftTimersDue |= wasDue && hasTimerDueAt(time);
      }
      if (replies.size() != (problem == null ? list.size() : position + 1)) {
        throw new IllegalStateException("apply did not reply to each command");
      }
      Read<?, ?> read = problem == null && !clock.lacksDate() ? list.read() : null;
      Problem found = read == null ? problem : checkRead(read, handlers);
      CommandList applied = new CommandList(list.entries().subList(0, replies.size()), read);
      return found == null ? null : new Finding(applied, replies, found, leftTimersDue);
    }

    private boolean hasTimerDueAt(long time) throws Exception {
      TimedStateMachine<C, R> timed = machine.asTimedStateMachine();
      return timed != null && timed.nextDeadline().orElse(Long.MAX_VALUE) <= time;
    }

    @Override
    public boolean next() {
      boolean hasNext = problem == null && position + 1 < batchEnd;
      position += hasNext ? 1 : 0;
      results.clear();
      return hasNext;
    }

    @Override
    public long index() {
      return position < 0 ? 1 : list.entries().get(position).index();
    }

    @Override
    public long timeNanos() {
      return position < 0 ? 0 : list.entries().get(position).timeNanos();
    }

    @Override
    public long term() {
      return position < 0 ? 1 : list.entries().get(position).term();
    }

    @Override
    public int featureLevel() {
      return Membership.FEATURE_LEVEL;
    }

    @Override
    public int applicationLevel() {
      return list.entries().get(Math.max(0, position)).level();
    }

    @Override
    public C command() {
      return service.commands().decode(list.entries().get(position).command().asReadOnlyBuffer());
    }

    @Override
    public void reply(R reply) {
      replies.add(service.replies().encode(reply));
      if (comparesMachines) {
        hashes.add(machine.stateHash());
        problem = reference == null ? null : compareWith(reference);
      } else {
        Problem wrong = model == null ? null : checkReply(model, reply);
        problem = wrong == null ? checkInvariant() : wrong;
      }
    }

    private @Nullable Problem compareWith(Pass other) {
      if (!Arrays.equals(replies.get(position), other.replies.get(position))) {
        return new Finding.Divergence(other.replies.get(position));
      }
      boolean isEqual = hashes.get(position).equals(other.hashes.get(position));
      return isEqual ? null : new Finding.Divergence(null);
    }

    private @Nullable Problem checkReply(Model<Object, Request<C>, R> model, R reply) {
      Request<C> request = new Request<>(command(), false);
      clock.onCommand(request.value(), term(), timeNanos(), List.copyOf(results));
      boolean isHidden = ModelClock.hides(request.value(), reply);
      if (isHidden && clock.transition() == null) {
        return null;
      }
      Object key = model.key(request);
      Object before = modelStates.computeIfAbsent(key, _ -> model.initial());
      before = requireNonNull(clock.advance(before, timeNanos()));
      Object after = isHidden ? before : model.step(before, request, reply);
      if (after == null) {
        C command = request.value();
        Object type = command instanceof Command typed ? typed.type().name() : command.getClass();
        return new Finding.WrongReply(type, model.expected(before, request));
      }
      modelStates.put(key, after);
      return null;
    }

    private @Nullable Problem checkInvariant() {
      try {
        machine.checkInvariant();
        return null;
      } catch (RuntimeException | Error broken) {
        return brokenInvariant(broken);
      }
    }

    private <Q, A> @Nullable Problem checkRead(
        Read<Q, A> read, List<QueryType.Handler<?, ?>> handlers) throws Exception {
      // A model that checks reads has no keys, and so at most one state.
      Object state =
          modelStates.values().stream().findAny().orElse(requireNonNull(model).initial());
      QueryType<Q, A> type = read.query().type();
      for (QueryType.Handler<?, ?> handler : handlers) {
        A actual = TypedQueryChecks.answerDirectly(handler, type, read.request());
        if (actual != null && read.lateNanos() > 0) {
          return checkLateRead(read, handler, state);
        } else if (actual != null) {
          A expected = read.expectedIn(state);
          boolean isRight = QueryModel.matches(type.replies(), expected, actual);
          return isRight ? null : new Finding.WrongRead(actual, expected, null);
        }
      }
      return null;
    }

    private <Q, A> @Nullable Problem checkLateRead(
        Read<Q, A> read, QueryType.Handler<?, ?> handler, Object state) throws Exception {
      boolean isOverdue = hasTimerDueAt(read.lateNanos());
      LateReadCheck.Mismatch wrong =
          new LateReadCheck<>(
                  requireNonNull(model).initial(),
                  state,
                  requireNonNull(clock.transition()),
                  timeNanos())
              .find(
                  read.lateNanos(),
                  read::expectedIn,
                  nanos -> {
                    readNanos = OptionalLong.of(nanos);
                    return TypedQueryChecks.answerDirectly(
                        handler, read.query().type(), read.request());
                  },
                  () -> isOverdue);
      return wrong == null
          ? null
          : new Finding.WrongRead(wrong.actual(), wrong.before(), wrong.after());
    }
  }

  @SuppressWarnings("unchecked") // Only the model itself creates its states.
  private @Nullable Model<Object, Request<C>, R> model() {
    return (Model<Object, Request<C>, R>) service.model();
  }

  private static Problem brokenInvariant(Throwable thrown) {
    List<Throwable> chain = new ArrayList<>();
    for (Throwable next = thrown; next != null && !chain.contains(next); next = next.getCause()) {
      chain.add(next);
    }
    Throwable root = chain.getLast();
    List<StackTraceElement> origin =
        Arrays.stream(root.getStackTrace())
            .takeWhile(frame -> !frame.getClassName().startsWith(CommandReplayer.class.getName()))
            // Reflection changes its frames after a number of calls.
            .filter(frame -> !frame.getClassName().startsWith("jdk."))
            .toList();
    return new Finding.BrokenInvariant(thrown, root.getClass(), origin);
  }
}
