package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.DurableState;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.SyncableState;
import io.bowline.raft.TimedStateMachine;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.StateHash;
import io.bowline.raft.runtime.call.CallStore.AppliedResult;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import io.bowline.raft.testkit.checks.model.CommandList;
import io.bowline.raft.testkit.checks.model.CommandRecorder;
import io.bowline.raft.testkit.checks.model.GeneratorModel;
import io.bowline.raft.testkit.checks.model.QueryModel;
import io.bowline.raft.testkit.checks.model.ReferenceLog;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.service.ClientCall;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.workload.SerialCodec;
import io.bowline.raft.testkit.workload.SyntheticService;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// The objects that all simulated nodes and clients of one replicated application share during a
/// run: the command codec, the record of applied commands, the history of client calls and the
/// state machines.
public final class ServiceRunContext<C, R> {
  private final Simulation simulation;
  private final GroupId group;
  private final Served<C, R> application;
  private final CodecCheck codecCheck;
  private final GeneratorModel<C, R> generatorModel;
  private final CommandBytes<C> bytes;
  private final SerialCodec<C> commands;
  private final ReferenceLog<C, R> referenceLog;
  private final CheckedCallHistory<C, R> history;
  private final LeaderCommands<C> leaderCommands = new LeaderCommands<>(this);
  private final Map<Integer, Replica<C, R>> replicas = new TreeMap<>();
  private final Map<Integer, FaultableDatabase<C, R>> databases = new TreeMap<>();

  /// The nodes whose database has lost unsynced transactions at some time.
  private final Set<Integer> lostTransactions = new TreeSet<>();

  /// The first hash of the whole state that a node reported for each log index.
  private final Map<Long, StateHash> stateHashes = new TreeMap<>();

  /// The nodes whose persistent state machine has applied only part of a batch.
  private final Set<Integer> inBatch = new TreeSet<>();

  /// The nodes whose persistent state machine has started a restore, and no batch since.
  private final Set<Integer> inRestore = new TreeSet<>();

  /// The application's older version, or null if it has none.
  private final @Nullable PreviousVersion<C, R, ?, ?> previousVersion;

  private boolean startsWithPreviousVersion;
  private boolean ignoresHashes;
  private final Set<Integer> upgraded = new TreeSet<>();

  /// The nodes whose entry in [#replicas] belongs to the older version.
  private final Set<Integer> outdatedReplicas = new TreeSet<>();

  private @Nullable UpgradeChecks<C, R> upgradeChecks;

  /// Serves the older clients of a random upgrade, and is null in other runs.
  private @Nullable GeneratorModel<?, ?> oldGeneratorModel;

  private @Nullable Exception queryFailure;
  private int failedQueries;
  private boolean answeredAQuery;

  private @Nullable CommandRecorder recorder;
  private @Nullable ReadChecks reads;
  private @Nullable Supplier<FaultableDatabase<C, R>> emptyDatabase;
  private @Nullable Boolean recoversAfterCrash;

  public ServiceRunContext(Simulation simulation, Served<C, R> application, GroupId group) {
    this.group = group;
    this.simulation = simulation;
    this.application = application;
    DeclarationCheck.requireCompatible(application);
    Served<?, ?> old = application.previousVersion();
    this.codecCheck = new CodecCheck(simulation);
    this.generatorModel = new GeneratorModel<>(application);
    this.bytes = new CommandBytes<>(application.commands(), codecCheck);
    this.previousVersion = old == null ? null : new PreviousVersion<>(application, old, bytes);
    this.commands = new SerialCodec<>(simulation, bytes);
    this.referenceLog = new ReferenceLog<>(simulation, application);
    this.history = new CheckedCallHistory<>(this);
  }

  public Simulation simulation() {
    return simulation;
  }

  public GroupId group() {
    return group;
  }

  public Served<C, R> application() {
    return application;
  }

  public SerialCodec<C> commands() {
    return commands;
  }

  /// Returns the service's own bytes of the last decoded command. They never change.
  public ByteBuffer lastDecodedCommand() {
    return bytes.lastDecoded();
  }

  public ReferenceLog<C, R> referenceLog() {
    return referenceLog;
  }

  /// Records the commands for a failure report. Call it before any node starts.
  public void recordTo(CommandRecorder commandRecorder) {
    recorder = commandRecorder;
  }

  public CodecCheck codecCheck() {
    return codecCheck;
  }

  /// Returns the model in whose `generate` every generator of this version must run.
  public GeneratorModel<C, R> generatorModel() {
    return generatorModel;
  }

  /// Reports that a node is the first to apply the batch's current command, with these bytes.
  public void onNewCommand(
      CommittedBatch<C, R> batch, ByteBuffer command, List<AppliedResult> results, R reply) {
    Supplier<@Nullable ByteBuffer> encoded =
        () -> ByteBuffer.wrap(application.replies().encode(reply));
    generatorModel.onCommand(command, batch.term(), batch.timeNanos(), results, encoded);
    if (oldGeneratorModel != null) {
      oldGeneratorModel.onCommand(command, batch.term(), batch.timeNanos(), results, encoded);
    }
    if (recorder != null) {
      recorder.onCommand(batch, command, reply);
    }
  }

  /// Reports that a check has failed for the command at the index, or for a read after it.
  public void onCheckFailed(long index, CommandList.@Nullable Read<?, ?> read) {
    // One state machine could not repeat a run with two versions.
    if (recorder != null && upgradeChecks == null) {
      recorder.onFailure(index, read);
    }
  }

  public LeaderCommands<C> leaderCommands() {
    return leaderCommands;
  }

  /// Returns the earliest deadline in the state machines of the given running nodes.
  public OptionalLong nextDeadline(List<Integer> slots) {
    LongStream.Builder deadlines = LongStream.builder();
    for (int slot : slots) {
      Replica<C, R> replica = replicas.get(slot);
      TimedStateMachine<C, R> timed = replica == null ? null : replica.asTimedStateMachine();
      try {
        if (timed != null) {
          timed.nextDeadline().ifPresent(deadlines::add);
        }
      } catch (Exception e) {
        throw FailureKind.SERVICE.mark(
            simulation.failure("TIMERS_FIRE", "nextDeadline threw " + e));
      }
    }
    return deadlines.build().min();
  }

  public CheckedCallHistory<C, R> history() {
    return history;
  }

  /// Returns the state machine for a starting node. This is the previous one if its state is
  /// persistent and has survived, and otherwise a new, empty one.
  public Replica<C, R> replica(int slot) {
    Replica<C, R> previous = replicas.get(slot);
    boolean interrupted = inBatch.remove(slot);
    Replica<C, R> next = null;
    if (previous instanceof SyncableState database) {
      try {
        database.discardHeldWrites(); // They were on the heap of the process that has ended.
      } catch (UnsupportedOperationException _) {
        // A dynamic proxy that does not know this method holds nothing.
      }
    }
    if (previous instanceof DurableState) {
      next = previous.recoverAfterCrash();
      // If the state machine has no crash recovery of its own, reuse it only if the crash came
      // between batches. The simulator cannot undo a half-applied batch, so the node must then
      // rebuild the state.
      if (next == null && !interrupted) {
        next = previous;
      }
    }
    boolean isSwitched =
        isOutdated(slot) ? outdatedReplicas.add(slot) : outdatedReplicas.remove(slot);
    if (isSwitched && next instanceof DurableState database) {
      next = switchVersion(slot, database);
    } else if (next == null) {
      next = isOutdated(slot) ? version(slot).replica() : emptyReplica(slot);
    }
    replicas.put(slot, next);
    if (recorder != null && next instanceof QueryableStateMachine<?, ?> typed) {
      recorder.onCommandTypes(typed.commandTypes());
    }
    return next;
  }

  /// Makes all nodes run the application's previous version, if it has one. Call it before any
  /// starts.
  ///
  /// @param ignoresHashes whether the versions' state hashes cannot be compared
  public void startWithPreviousVersion(boolean ignoresHashes) {
    this.ignoresHashes = ignoresHashes;
    startsWithPreviousVersion = previousVersion != null;
  }

  /// Like [#startWithPreviousVersion], but also adds older clients, and compares the versions with
  /// each other instead of with the model, which describes only one of them.
  public void startRandomUpgrade(boolean ignoresHashes) {
    startWithPreviousVersion(ignoresHashes);
    var checks = new UpgradeChecks<>(simulation, Objects.requireNonNull(previousVersion));
    GeneratorModel<?, ?> oldModel = new GeneratorModel<>(previousVersion.old());
    upgradeChecks = checks;
    oldGeneratorModel = oldModel;
    history
        .requestGenerator()
        .mixWith((random, serial) -> oldModel.generate(() -> checks.oldCommand(random, serial)));
    history.typedQueries().allowDifferentAnswers();
    referenceLog.ignoreModel();
  }

  /// Returns the hash by which a node's state is compared with those of other nodes and starts.
  public long stateHash(Replica<C, R> replica) {
    return ignoresHashes ? 0 : replica.stateHash();
  }

  public boolean isOutdated(int slot) {
    return startsWithPreviousVersion && !upgraded.contains(slot);
  }

  /// Returns the version of the application that the node runs.
  public Served<C, R> version(int slot) {
    return isOutdated(slot) ? Objects.requireNonNull(previousVersion) : application;
  }

  /// Chooses the version with which the node starts next.
  public void install(int slot, boolean outdated) {
    if (outdated) {
      upgraded.remove(slot);
    } else {
      upgraded.add(slot);
    }
  }

  /// Returns the checks of a random upgrade, or null if the run has none.
  public @Nullable UpgradeChecks<C, R> upgradeChecks() {
    return upgradeChecks;
  }

  /// Hands a database to the node's other version. The versions may have different classes, so it
  /// moves as a snapshot and its records.
  private Replica<C, R> switchVersion(int slot, DurableState from) {
    Replica<C, R> next = version(slot).replica();
    if (next instanceof DurableState to) {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      try (StateSnapshot snapshot = from.snapshot()) {
        snapshot.writeTo(bytes);
        to.restore(new ByteArrayInputStream(bytes.toByteArray()));
        if (to instanceof SyncableState syncable) {
          syncable.beginSync().call();
        }
        to.store(from.stored());
      } catch (Exception e) {
        throw new IllegalStateException(
            isOutdated(slot)
                ? "the old version cannot read the new version's state"
                : "the new version cannot read the old version's state",
            e);
      }
    }
    return next;
  }

  private Replica<C, R> emptyReplica(int slot) {
    if (emptyDatabase == null) {
      return application.replica();
    }
    FaultableDatabase<C, R> database = emptyDatabase.get();
    databases.put(slot, database);
    return database.withAllInterfaces();
  }

  /// Keeps every node's state machine in a database. Call this before any node starts.
  public void useDatabases(Supplier<FaultableDatabase<C, R>> empty) {
    emptyDatabase = empty;
  }

  public boolean usesSimulatedDatabase() {
    return emptyDatabase != null;
  }

  /// Returns the node's simulated database, or null if it has none.
  public @Nullable FaultableDatabase<C, R> database(int slot) {
    return databases.get(slot);
  }

  /// Whether the node has started with a state machine that can sync, and still has its state.
  public boolean hasSyncableState(int slot) {
    return replicas.get(slot) instanceof SyncableState;
  }

  public boolean isSnapshottable(int slot) {
    return replicas.get(slot) instanceof Snapshottable;
  }

  /// Whether the application defines what its state machines keep after a crash.
  public boolean recoversAfterCrash() {
    Boolean known = recoversAfterCrash;
    if (known == null) {
      known = usesSimulatedDatabase() || application.replica().recoverAfterCrash() != null;
      if (startsWithPreviousVersion) {
        known &= Objects.requireNonNull(previousVersion).replica().recoverAfterCrash() != null;
      }
      recoversAfterCrash = known;
    }
    return known;
  }

  /// Loses unsynced transactions of the node's database, if it is a simulated one.
  public void powerCut(int slot, Prng random) {
    FaultableDatabase<C, R> database = databases.get(slot);
    if (database != null && database.powerCut(random)) {
      simulation.marks().hit(SnapshotCoverage.TRANSACTIONS_LOST);
      lostTransactions.add(slot);
    }
  }

  public boolean hasLostTransactions(int slot) {
    return lostTransactions.contains(slot);
  }

  /// Checks that all nodes hash the state at one log index alike.
  public void onStateHashed(int slot, long index, StateHash hash) {
    StateHash first = stateHashes.putIfAbsent(index, hash);
    simulation.marks().hitIf(first != null, SnapshotCoverage.STATES_COMPARED);
    if (first != null && !first.equals(hash)) {
      throw FailureKind.SERVICE.mark(
          simulation.failure(
              "DIVERGENCE_IS_REAL", Names.id(slot) + " hashed another state at index " + index));
    }
  }

  /// Records that the persistent state machine on the given machine has started to apply a batch.
  public void batchStarted(int slot) {
    inBatch.add(slot);
    inRestore.remove(slot);
  }

  /// Records that the persistent state machine on the given machine has started a restore.
  public void restoreStarted(int slot) {
    inRestore.add(slot);
  }

  /// Records that the node has stored valid records after its restore.
  public void restoreConfirmed(int slot) {
    inRestore.remove(slot);
  }

  /// Whether a restore may have overwritten the state machine's records.
  public boolean isInRestore(int slot) {
    return inRestore.contains(slot);
  }

  /// Records that the batch was applied completely.
  public void batchFinished(int slot) {
    inBatch.remove(slot);
  }

  /// Discards a node's durable state, as an operator must when its log is replaced or damaged.
  public void discardState(int slot) {
    replicas.remove(slot);
    databases.remove(slot);
  }

  boolean hasSnapshots() {
    return replicas.values().stream().anyMatch(Snapshottable.class::isInstance);
  }

  /// Counts a snapshot or persistence call for the coverage report, but only for a user's state
  /// machine. A synthetic service may run in the same simulation.
  public void count(StatePersistenceCoverage call) {
    simulation.marks().hitIf(!(application instanceof SyntheticService), call);
  }

  /// Returns all calls as their clients saw them.
  public List<ClientCall<C, R>> calls() {
    List<ClientCall<C, R>> calls = new ArrayList<>();
    for (RecordedCall<C> call : history.calls()) {
      calls.add(history.toClientCall(call));
    }
    return calls;
  }

  /// Returns the state machines in the given slots, whose nodes must have started.
  public List<Replica<C, R>> replicas(List<Integer> slots) {
    List<Replica<C, R>> serving = new ArrayList<>();
    for (int slot : slots) {
      serving.add(
          Objects.requireNonNull(replicas.get(slot), "a running node must have a state machine"));
    }
    return serving;
  }

  /// Checks that the client calls are linearizable, if the application supplies a sequential model
  /// of its behaviour. The log indexes in replies are not trusted; they only suggest which order to
  /// try first.
  public void checkHistory() {
    Model<?, Request<C>, R> model = application.model();
    // A timed model needs each command's replicated time, which a client's history lacks.
    if (model != null && application.timeTransition() == null) {
      HistoryLinearizabilityChecks.check(this, model);
    }
  }

  /// Enables the check that leadership was confirmed before each read. Called only for the group
  /// whose network messages the simulator inspects.
  public void setReadChecks(ReadChecks seen) {
    reads = seen;
  }

  /// Reports that the node served a read requested at `askedAt`.
  public void onReadServed(int slot, long askedAt, ReadMode mode) {
    if (reads != null) {
      reads.checkRead(slot, askedAt, mode);
    }
  }

  public void onQueryFailed(Exception thrown) {
    queryFailure = thrown;
    failedQueries++;
  }

  public void onQueryAnswered() {
    answeredAQuery = true;
  }

  /// A query may throw to refuse a read, but if all do, the run has tested no read.
  public void requireAnAnsweredQuery() {
    if (failedQueries >= QueryModel.MIN_FAILED_QUERIES && !answeredAQuery) {
      throw FailureKind.SERVICE.mark(
          simulation.failure(
              "QUERIES",
              "every generated query threw, the last with "
                  + queryFailure
                  + ". For typed queries, call reading(...) instead of querying(...)"));
    }
    QueryModel<?, C, R> queryModel = referenceLog.queryModel();
    if (queryModel != null) {
      queryModel.requireEachQueryAnswered();
    }
  }
}
