package io.bowline.raft.testkit.cluster.process;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.DurableState;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.ServiceDeclaration;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.SyncableState;
import io.bowline.raft.TimedStateMachine;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.runtime.call.CallStore;
import io.bowline.raft.runtime.call.CallStore.AppliedResult;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.checks.calls.StartedCallCheck;
import io.bowline.raft.testkit.checks.calls.UpgradeChecks;
import io.bowline.raft.testkit.checks.model.ReferenceLog;
import io.bowline.raft.testkit.checks.safety.StorageChecks;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.ProcessDied;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.proxy.StateMachineProxy;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.service.Seam;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.workload.ForeignCode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Wraps the application's state machine in one simulated process. It reports each command and
/// reply for comparison with the other nodes, checks invariants, and simulates faults in the
/// application's code.
public class ObservedStateMachine<C, R> implements QueryableStateMachine<C, R> {
  private final ServiceRunContext<C, R> service;
  private final LongConsumer firstApplied;
  private final int slot;
  private final Replica<C, R> replica;
  private final ForeignCode userCode;
  private final ReplicaClock clock;
  final ObservedQueries queries;
  private long lastIndex;

  /// The results of calls that the current command has applied.
  private final List<AppliedResult> results = new ArrayList<>();

  ObservedStateMachine(
      LongConsumer firstApplied,
      ServiceRunContext<C, R> service,
      int slot,
      Replica<C, R> replica,
      ForeignCode userCode) {
    this.userCode = userCode;
    this.firstApplied = firstApplied;
    this.service = service;
    this.slot = slot;
    this.replica = replica;
    this.clock = new ReplicaClock(() -> lastIndex, service.referenceLog()::timeAt);
    this.queries = new ObservedQueries(service, slot, replica, userCode, () -> lastIndex, clock);
    if (replica instanceof CallStore calls) {
      calls.setResultListener(results::add);
    }
  }

  /// Wraps the state machine of a starting node. The wrapper supports snapshots or persistent state
  /// if the state machine does.
  ///
  /// @param firstApplied receives the serial of each command that this node is the first to apply
  /// @param checks the checks of the node's storage, or null if the group has none
  public static <C, R> ObservedStateMachine<C, R> of(
      Marks marks,
      ServiceRunContext<C, R> service,
      int slot,
      ForeignCode userCode,
      LongConsumer firstApplied,
      @Nullable StorageChecks checks) {
    Replica<C, R> replica = service.replica(slot);
    if (replica instanceof SyncableState state) {
      return new ObservedSyncableStateMachine<>(
          marks, firstApplied, service, slot, replica, state, userCode, checks);
    }
    if (replica instanceof DurableState state) {
      return new ObservedDurableStateMachine<>(
          marks, firstApplied, service, slot, replica, state, userCode, checks);
    }
    return replica instanceof Snapshottable state
        ? new ObservedSnapshotMachine<>(
            marks, firstApplied, service, slot, replica, state, userCode, checks)
        : new ObservedStateMachine<>(firstApplied, service, slot, replica, userCode);
  }

  /// Returns this wrapper as its node must see it, with every interface of the state machine.
  public StateMachine<C, R> withAllInterfaces() {
    StateMachine<C, R> wrapper = this;
    TimedStateMachine<C, R> timed = replica.asTimedStateMachine();
    return timed == null
        ? StateMachineProxy.of(wrapper, replica)
        : StateMachineProxy.of(wrapper, new LimitedTimers(timed), replica);
  }

  /// Records that the state was restored to `index`.
  void restored(long index) {
    lastIndex = index;
  }

  /// Returns the index of the last applied command.
  public long lastIndex() {
    return lastIndex;
  }

  @Override
  public void apply(CommittedBatch<C, R> batch) throws Exception {
    long indexBefore = lastIndex;
    userCode.appliesFrom();
    try {
      replica.apply(new ObservedBatch(batch));
    } finally {
      userCode.appliesNoMore();
    }
    UpgradeChecks<C, R> upgrade = service.upgradeChecks();
    if (upgrade != null && lastIndex > indexBefore) {
      upgrade.onBatchApplied(
          slot, service.isOutdated(slot), replica, lastIndex, batch.applicationLevel());
    }
    queries.onBatchApplied();
  }

  @Override
  public List<QueryType.Handler<?, ?>> queryHandlers() {
    return queries.handlers();
  }

  /// Passes on only the use of dates, because the simulator sets the levels itself.
  @Override
  public ServiceDeclaration serviceDeclaration() {
    boolean usesDates =
        replica instanceof QueryableStateMachine<?, ?> queryable
            && queryable.serviceDeclaration().usesDates();
    return new ServiceDeclaration(0, 1, 0, Map.of(), Set.of(), usesDates);
  }

  @Override
  public void attachClock(LongSupplier estimate) {
    if (replica instanceof QueryableStateMachine<?, ?> queryable) {
      queryable.attachClock(clock.over(estimate));
    }
  }

  /// Checks that a closed node has closed the views of its reads.
  public void requireViewsClosed() {
    queries.requireNoView("reported that it is closed");
  }

  @Override
  public R query(C query) throws Exception {
    userCode.called(Seam.QUERY);
    R answer;
    try {
      // The model checks every plain query, and can predict only the time of a command.
      boolean isModelTimed = service.application().timeTransition() != null;
      answer = isModelTimed ? clock.pinned(() -> replica.query(query)) : replica.query(query);
    } catch (Exception e) {
      service.onQueryFailed(e);
      throw e;
    }
    service.onQueryAnswered();
    checkLateRead(query);
    checkInvariant();
    return answer;
  }

  @SuppressWarnings("unchecked") // The check passes only the model's own states to it.
  private void checkLateRead(C query) {
    var model = (Model<Object, Request<C>, R>) service.referenceLog().timedModel();
    if (model != null) {
      queries.checkLateRead(
          query,
          null,
          state -> model.expected(state, new Request<>(query, true)),
          () -> answerOrNull(query));
    }
  }

  private @Nullable R answerOrNull(C query) {
    try {
      return replica.query(query);
    } catch (Exception _) {
      // The service refuses the query.
      return null;
    }
  }

  /// Returns the key-value records that the state machine must persist on the node's behalf. By
  /// default these are the node's own `changes`; a subclass may add more.
  List<StateRecord> recordsToStore(List<StateRecord> changes) {
    return changes;
  }

  private void checkInvariant() {
    try {
      clock.pinned(() -> {
        replica.checkInvariant();
        return true;
      });
    } catch (ProcessDied died) {
      throw died;
    } catch (RuntimeException | Error broken) {
      String problem = "n" + (slot + 1) + " at " + lastIndex + ": " + broken.getMessage();
      AssertionError failure =
          FailureKind.SERVICE.mark(service.simulation().failure("INVARIANT", problem));
      failure.initCause(broken);
      service.onCheckFailed(lastIndex, null);
      throw failure;
    }
  }

  /// Hides the deadlines after the end of the run, so that the group can become idle.
  private final class LimitedTimers implements TimedStateMachine<C, R> {
    private final TimedStateMachine<C, R> timed;

    LimitedTimers(TimedStateMachine<C, R> timed) {
      this.timed = timed;
    }

    @Override
    public void apply(CommittedBatch<C, R> batch) throws Exception {
      ObservedStateMachine.this.apply(batch);
    }

    @Override
    public R query(C query) throws Exception {
      return ObservedStateMachine.this.query(query);
    }

    @Override
    public OptionalLong nextDeadline() throws Exception {
      return service.leaderCommands().limit(timed.nextDeadline());
    }

    @Override
    public C tick() {
      return timed.tick();
    }
  }

  /// A batch that reports each reply to the checks.
  private final class ObservedBatch implements CommittedBatch<C, R> {
    private final CommittedBatch<C, R> batch;
    private @Nullable C command;
    private long serial;
    private long checksum;
    private ByteBuffer content = ByteBuffer.allocate(0);

    ObservedBatch(CommittedBatch<C, R> batch) {
      this.batch = batch;
    }

    @Override
    public boolean next() {
      command = null;
      results.clear();
      userCode.called(Seam.APPLY);
      return batch.next();
    }

    @Override
    public long index() {
      return batch.index();
    }

    @Override
    public long term() {
      return batch.term();
    }

    @Override
    public long timeNanos() {
      return batch.timeNanos();
    }

    @Override
    public int featureLevel() {
      return batch.featureLevel();
    }

    @Override
    public int applicationLevel() {
      return batch.applicationLevel();
    }

    @Override
    public List<StateRecord> records() {
      return recordsToStore(batch.records());
    }

    @Override
    public void endEarly() {
      batch.endEarly();
    }

    @Override
    public void signal(String key) {
      batch.signal(key);
      queries.onSignal(key);
    }

    @Override
    public C command() {
      C decoded = batch.command();
      command = decoded;
      serial = service.commands().decodedSerial();
      checksum = service.commands().decodedChecksum();
      content = service.lastDecodedCommand();
      return decoded;
    }

    @Override
    public void reply(R reply) {
      C applied = command == null ? command() : command;
      long index = batch.index();
      if (index <= lastIndex) {
        throw new IllegalStateException(
            "index " + index + " was applied out of order, after " + lastIndex);
      }
      lastIndex = index;
      ReferenceLog.Applied entry =
          new ReferenceLog.Applied(
              index, batch.timeNanos(), serial, checksum, service.stateHash(replica));
      boolean first = index > service.referenceLog().lastIndex();
      if (first) {
        service.onNewCommand(batch, content, List.copyOf(results), reply);
        // The model needs a copy of its own, because the handler may have changed the command.
        applied = service.application().commands().decode(content.asReadOnlyBuffer());
        service
            .referenceLog()
            .clock()
            .onCommand(applied, batch.term(), batch.timeNanos(), List.copyOf(results));
      }
      try {
        service.referenceLog().applied(slot, entry, applied, reply);
      } catch (SimulationFailure wrong) {
        service.onCheckFailed(index, null);
        throw wrong;
      }
      checkInvariant();
      if (first) {
        UpgradeChecks<C, R> upgrade = service.upgradeChecks();
        if (upgrade != null) {
          upgrade.onFirstApplied(batch);
        } else if (replica instanceof CallStore calls && !service.isOutdated(slot)) {
          StartedCallCheck.check(service, calls, index, applied);
        }
        service.history().typedQueries().onCommand(index);
        firstApplied.accept(serial);
      }
      batch.reply(reply);
    }
  }
}
