package io.bowline.raft.harness.ledger;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.ComparableState;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.SyncableState;
import io.bowline.raft.TimedStateMachine;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.testkit.checks.calls.FaultableDatabase;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.proxy.StateMachineProxy;
import io.bowline.raft.testkit.service.Replica;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Keeps an in-memory state machine in a database that gives only the guarantees of
/// [SyncableState].
///
/// A crash loses the open transaction. A power failure also loses any number of the newest
/// transactions that were not synced. A restore bypasses the database's log, so only a sync makes
/// it durable, even if later transactions survive. A held batch is no transaction yet, so any crash
/// loses it.
///
/// A transaction holds a view from [Snapshottable#snapshot], so the state machine's views must be
/// cheap and need no closing.
public final class SimulatedDatabase<C, R>
    implements Replica<C, R>, FaultableDatabase<C, R>, ComparableState {
  private static final String NO_DESCRIPTORS = "injected: Too many open files";

  /// A committed transaction. `state` is null if it changed only records.
  private record Transaction(
      long number, @Nullable StateSnapshot state, List<StateRecord> records) {}

  private record HeldBatch(long lastIndex, StateSnapshot state, List<StateRecord> records) {}

  private final Supplier<? extends Replica<C, R>> emptyMachine;
  private final Deque<Transaction> unsynced = new ArrayDeque<>();
  private final Map<byte[], StateRecord> durableRecords = new TreeMap<>(Arrays::compare);
  private final Deque<HeldBatch> held = new ArrayDeque<>();
  private final int paddingBytes;
  private int heldBatchBytes;
  private long holdIndex = Long.MAX_VALUE;
  private Replica<C, R> machine;
  private @Nullable StateSnapshot durableState;
  private long lastTransaction;

  /// The transaction of a restore that has not been synced yet, or 0.
  private long unsyncedRestore;

  private @Nullable Corruption corruption;
  private Runnable beforeRecreate = () -> {};
  private boolean failsAsUnreadable;
  private boolean isFull;
  private boolean lacksDescriptors;
  private boolean failsReads;

  /// Whether the running node has met a read error, and therefore takes the database for damaged.
  private boolean hasFailedRead;

  /// Whether a write has met a lack of descriptors. All writes then fail until it is reopened or
  /// replaced.
  private boolean hasStopped;

  /// Creates an empty database. The supplier's state machines must be [Snapshottable].
  public SimulatedDatabase(Supplier<? extends Replica<C, R>> emptyMachine) {
    this(emptyMachine, 0);
  }

  /// Creates a database whose full snapshots are larger by `paddingBytes`.
  private SimulatedDatabase(Supplier<? extends Replica<C, R>> emptyMachine, int paddingBytes) {
    this.emptyMachine = emptyMachine;
    this.paddingBytes = paddingBytes;
    this.machine = emptyMachine.get();
  }

  /// Gives each node of a run such a database. Call this before any node starts.
  ///
  /// @param heldBatchBytes see [#setHeldBatchBytes]
  public static <C, R> void install(
      ServiceRunContext<C, R> service, int paddingBytes, int heldBatchBytes) {
    service.useDatabases(() -> {
      var database = new SimulatedDatabase<C, R>(service.application()::replica, paddingBytes);
      database.setHeldBatchBytes(heldBatchBytes);
      return database;
    });
  }

  @Override
  public Replica<C, R> withAllInterfaces() {
    return StateMachineProxy.<Replica<C, R>>of(this, machine);
  }

  /// Sets the size that each held batch reports. With 0, the default, it cannot hold writes.
  public void setHeldBatchBytes(int bytes) {
    heldBatchBytes = bytes;
  }

  @Override
  public void corrupt(Corruption kind, Runnable check) {
    failsAsUnreadable = kind == Corruption.BAD_SECTOR;
    corruption = failsAsUnreadable ? Corruption.MERGE : kind;
    beforeRecreate = check;
  }

  @Override
  public Runnable failReads(Runnable check) {
    failsReads = true;
    beforeRecreate = check;
    return () -> failsReads = false;
  }

  private void requireReadable() throws StorageException {
    if (failsReads) {
      hasFailedRead = true;
      throw StorageException.unreadable(
          "injected read error", new IOException("Input/output error"));
    }
  }

  @Override
  public boolean isCorrupt() {
    return corruption != null || failsReads || hasFailedRead;
  }

  @Override
  public boolean failsQueries() {
    return corruption == Corruption.TABLE || corruption == Corruption.MERGE;
  }

  @Override
  public void setFull(boolean full) {
    isFull = full;
  }

  @Override
  public boolean isOutOfDiskSpace() {
    return isFull;
  }

  private void requireSpace() throws StorageException {
    if (isFull) {
      throw StorageException.full("injected: the database has no space left");
    }
  }

  @Override
  public void setLacksDescriptors(boolean lacks) {
    lacksDescriptors = lacks;
  }

  @Override
  public boolean hasStopped() {
    return hasStopped;
  }

  private void requireRunning() {
    hasStopped |= lacksDescriptors;
    if (hasStopped) {
      throw new UncheckedIOException(
          new StorageException(NO_DESCRIPTORS, new IOException(NO_DESCRIPTORS)));
    }
  }

  @Override
  public boolean reopensAfterReadError() {
    return true;
  }

  @Override
  public boolean needsReopening(StorageException error) {
    return NO_DESCRIPTORS.equals(error.getMessage());
  }

  /// Rewinds the state machine in place, because the node keeps using its query handlers.
  @Override
  public void reopenDatabase() throws Exception {
    requireReadable();
    hasStopped = false;
    requireRunning();
    loseUnsynced();
    loadCommitted();
  }

  private void failOn(Corruption... kinds) {
    if (Arrays.asList(kinds).contains(corruption)) {
      throw new UncheckedIOException(
          failsAsUnreadable
              ? StorageException.unreadable(
                  "injected bad sector", new IOException("Input/output error"))
              : StorageException.corrupt("injected corruption: " + corruption));
    }
  }

  /// The state in memory stays, because the restore that follows replaces it.
  @Override
  public void replaceDamagedDatabase() {
    beforeRecreate.run();
    corruption = null;
    failsReads = false;
    hasFailedRead = false;
    hasStopped = false;
    unsynced.clear();
    durableRecords.clear();
    durableState = null;
  }

  @Override
  public void apply(CommittedBatch<C, R> batch) throws Exception {
    machine.apply(batch);
    requireReadable();
    StateSnapshot state = isolate(((Snapshottable) machine).snapshot());
    if (batch.index() > holdIndex) {
      held.add(new HeldBatch(batch.index(), state, List.copyOf(batch.records())));
    } else {
      commit(state, batch.records());
    }
  }

  @Override
  public OptionalLong holdWritesAfter(long storedIndex) {
    if (heldBatchBytes == 0) {
      return OptionalLong.empty();
    }
    holdIndex = storedIndex;
    while (!held.isEmpty() && held.getFirst().lastIndex() <= storedIndex) {
      commit(held.getFirst().state(), held.getFirst().records());
      held.removeFirst();
    }
    return OptionalLong.of((long) held.size() * heldBatchBytes);
  }

  @Override
  public void discardHeldWrites() {
    holdIndex = Long.MAX_VALUE;
    if (!held.isEmpty()) {
      held.clear();
      loadCommitted();
    }
  }

  private void commit(@Nullable StateSnapshot state, List<StateRecord> records) {
    failOn(Corruption.MERGE);
    requireRunning();
    unsynced.add(new Transaction(++lastTransaction, state, List.copyOf(records)));
  }

  @Override
  public R query(C query) throws Exception {
    failOn(Corruption.TABLE, Corruption.MERGE);
    return machine.query(query);
  }

  @Override
  public long stateHash() {
    return machine.stateHash();
  }

  @Override
  public void checkInvariant() {
    machine.checkInvariant();
  }

  @Override
  public @Nullable TimedStateMachine<C, R> asTimedStateMachine() {
    return machine.asTimedStateMachine();
  }

  @Override
  public StateSnapshot snapshot() throws Exception {
    StateSnapshot view = isolate(((Snapshottable) machine).snapshot());
    return checked(out -> {
      out.write(new byte[paddingBytes]);
      view.writeTo(out);
    });
  }

  @Override
  public StateSnapshot canonicalForm() throws Exception {
    return machine instanceof ComparableState own
        ? checked(isolate(own.canonicalForm()))
        : snapshot();
  }

  @Override
  public int canonicalVersion() {
    return machine instanceof ComparableState own ? own.canonicalVersion() : 0;
  }

  /// A database's views outlast later commands, but those of the machine in it need not.
  private static StateSnapshot isolate(StateSnapshot view) throws Exception {
    if (view.isIsolated()) {
      return view;
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (view) {
      view.writeTo(bytes);
    }
    return bytes::writeTo;
  }

  private StateSnapshot checked(StateSnapshot view) {
    return out -> {
      failOn(Corruption.TABLE, Corruption.MERGE);
      view.writeTo(out);
    };
  }

  @Override
  public void restore(InputStream state) throws Exception {
    state.skipNBytes(paddingBytes);
    ((Snapshottable) machine).restore(state);
    commit(isolate(((Snapshottable) machine).snapshot()), List.of());
    unsyncedRestore = lastTransaction;
  }

  @Override
  public List<StateRecord> stored() {
    failOn(Corruption.RECORDS);
    Map<byte[], StateRecord> all = new TreeMap<>(Arrays::compare);
    all.putAll(durableRecords);
    unsynced.forEach(transaction -> update(all, transaction.records()));
    return List.copyOf(all.values());
  }

  private static void update(Map<byte[], StateRecord> records, List<StateRecord> changes) {
    for (StateRecord change : changes) {
      if (change.value() == null) {
        records.remove(change.key());
      } else {
        records.put(change.key(), change);
      }
    }
  }

  @Override
  public void store(List<StateRecord> changes) {
    commit(null, changes);
    persistUpTo(lastTransaction);
  }

  @Override
  public Callable<Void> beginSync() {
    long upTo = lastTransaction + held.size();
    return () -> {
      if (lastTransaction < upTo) {
        throw new IllegalStateException("the sync ran before its held batches were written");
      }
      failOn(Corruption.MERGE);
      requireRunning();
      requireSpace();
      persistUpTo(upTo);
      unsyncedRestore = unsyncedRestore <= upTo ? 0 : unsyncedRestore;
      return null;
    };
  }

  private void persistUpTo(long number) {
    while (!unsynced.isEmpty() && unsynced.getFirst().number() <= number) {
      Transaction next = unsynced.removeFirst();
      durableState = next.state() == null ? durableState : next.state();
      update(durableRecords, next.records());
    }
  }

  @Override
  public long estimatedSnapshotBytes() {
    return 4_096L + paddingBytes;
  }

  @Override
  public boolean powerCut(Prng random) {
    int lost = random.nextBoolean() ? unsynced.size() : random.nextInt(unsynced.size() + 1);
    persistUpTo(lastTransaction - lost);
    loseUnsynced();
    return lost > 0;
  }

  /// Loses all unsynced transactions.
  public void loseUnsynced() {
    unsynced.clear();
    if (unsyncedRestore != 0) {
      durableState = null;
      unsyncedRestore = 0;
    }
  }

  @Override
  public Replica<C, R> recoverAfterCrash() {
    discardHeldWrites();
    machine = emptyMachine.get();
    hasStopped = false;
    hasFailedRead = false;
    if (committedState() != null) {
      loadCommitted();
    }
    return withAllInterfaces();
  }

  private @Nullable StateSnapshot committedState() {
    StateSnapshot state = durableState;
    for (Transaction transaction : unsynced) {
      state = transaction.state() == null ? state : transaction.state();
    }
    return state;
  }

  private void loadCommitted() {
    StateSnapshot state = committedState();
    try {
      state = state == null ? ((Snapshottable) emptyMachine.get()).snapshot() : state;
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      state.writeTo(bytes);
      ((Snapshottable) machine).restore(new ByteArrayInputStream(bytes.toByteArray()));
    } catch (Exception e) {
      throw new IllegalStateException("the state machine cannot restore its own snapshot", e);
    }
  }
}
