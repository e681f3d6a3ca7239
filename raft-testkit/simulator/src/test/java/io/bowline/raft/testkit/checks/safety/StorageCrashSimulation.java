package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.disk.DiskTiming;
import io.bowline.raft.testkit.disk.ProcessDisk;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessDied;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.SimulatedClock;
import io.bowline.raft.testkit.engine.Simulation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Runs random operations and crashes against the segmented log on a simulated disk, and compares
/// it with a simple model of the entries, term and vote. Recovery must return all completed writes,
/// plus any prefix of the write in progress.
final class StorageCrashSimulation {
  private static final ClusterId CLUSTER = ClusterId.of("c");
  private static final GroupId GROUP = GroupId.of("g");
  private static final NodeId NODE = NodeId.of("n1");
  private static final Peer SELF = new Peer(NODE, new Incarnation(1, 2));
  private static final Membership INITIAL = Membership.of(Member.voter(NODE, "n1:1"));
  private static final Path DIRECTORY = Path.of("/data/g");

  /// An entry as the model keeps it.
  private record Entry(long term, long content) {}

  private final Simulation simulation;
  private final Prng random;
  private final SimulatedDisk disk;
  private final StorageOptions options;
  private final boolean crashDuringRecovery;

  private List<Entry> log = new ArrayList<>();
  private Ballot ballot = Ballot.NONE;
  private @Nullable List<EntryBatch> appending;
  private @Nullable Ballot voting;
  private long commit;
  private long bootCounter;
  private int processCount;
  private @Nullable ProcessLifetime life;
  private @Nullable ProcessDisk process;
  long operations;
  long powerCuts;
  long tornTails;

  StorageCrashSimulation(long seed) {
    this.simulation = new Simulation(seed);
    this.random = simulation.random("storage run");
    DiskTiming timing = new DiskTiming(random.split("timing"), 1_000_000);
    this.disk = new SimulatedDisk(random.split("disk"), timing.fsyncScheduler(simulation, 0));
    disk.setAtomicPages(random.nextInt(10) == 0);
    this.options =
        StorageOptions.defaults()
            .withSegmentBytes(random.logUniform(64 << 10, 512 << 10))
            .withBlockAlignment(random.nextBoolean() ? 512 : 4096);
    this.crashDuringRecovery = random.nextBoolean();
  }

  void run(int crashes) throws StorageException {
    for (int i = 0; i < crashes; i++) {
      open();
      simulation.run(java.time.Duration.ofMillis(random.logUniform(5, 400)));
      crash();
    }
  }

  private void open() throws StorageException {
    RaftStorage opened = null;
    while (opened == null) {
      ProcessLifetime fresh = new ProcessLifetime(0, ++processCount);
      ProcessDisk mounted = disk.mount();
      life = fresh;
      process = mounted;
      SimulatedEnvironment environment =
          new SimulatedEnvironment(
              simulation,
              fresh,
              new SimulatedClock(0, 0),
              mounted,
              random.split("life " + processCount),
              0,
              0);
      if (crashDuringRecovery && random.nextInt(3) == 0) {
        mounted.arm(1 + random.nextInt(30), () -> {});
      }
      try {
        SegmentedStorage storage =
            new SegmentedStorage(
                mounted, DIRECTORY, options, environment.executor(Stage.BACKGROUND));
        opened =
            storage.exists()
                ? storage.resume(CLUSTER, GROUP, NODE, environment.random("storage"))
                : storage.bootstrap(CLUSTER, GROUP, NODE, INITIAL, environment.random("storage"));
        checkRecovery(opened);
        if (!opened.identity().founding().isComplete()) {
          Membership record = INITIAL.naming(NODE, opened.identity().incarnation());
          opened.saveFounding(Founding.complete(record));
        }
        RaftStorage ready = opened;
        environment.executor(Stage.LOG).execute(() -> runNextOperation(environment, ready));
      } catch (ProcessDied _) {
        opened = null;
        crash();
      }
    }
  }

  private void crash() {
    if (life != null && process != null) {
      life.end();
      process.die();
    }
    if (random.nextBoolean()) {
      powerCuts++;
      disk.powerCut(random.nextInt(3) / 2.0);
    } else {
      disk.processCrash();
    }
  }

  // The following methods run random storage operations on the executor that writes the log.

  private void runNextOperation(SimulatedEnvironment environment, RaftStorage storage) {
    operations++;
    if (random.nextInt(40) == 0 && process != null && life != null) {
      process.arm(1 + random.nextInt(6), life::end);
    }
    int kind = random.nextInt(20);
    if (kind < 2 || ballot.term() == 0) {
      vote(environment, storage);
    } else if (kind < 4) {
      storage.idle(0, failure -> done(environment, storage, failure));
    } else if (kind < 6 && !log.isEmpty()) {
      checkRead(storage);
      done(environment, storage, null);
    } else {
      append(environment, storage);
    }
  }

  private void done(
      SimulatedEnvironment environment, RaftStorage storage, @Nullable IOException failure) {
    if (failure != null) {
      throw simulation.failure("WAL", "a write failed: " + failure);
    }
    if (appending != null) {
      log = withAppended(log, appending, Integer.MAX_VALUE);
      appending = null;
    }
    if (voting != null) {
      ballot = voting;
      voting = null;
    }
    commit = Math.max(commit, Math.min(log.size(), commit + random.nextInt(5) - 2));
    environment.executor(Stage.LOG).execute(() -> runNextOperation(environment, storage));
  }

  private void vote(SimulatedEnvironment environment, RaftStorage storage) {
    Ballot cast = new Ballot(ballot.term() + 1, random.nextBoolean() ? null : SELF);
    voting = cast;
    storage.saveBallot(cast, failure -> done(environment, storage, failure));
  }

  private void append(SimulatedEnvironment environment, RaftStorage storage) {
    int first = log.size() + 1;
    if (random.nextInt(5) == 0) {
      first = Math.max((int) commit + 1, first - random.nextInt(12));
    }
    List<EntryBatch> batches = new ArrayList<>();
    for (int i = 1 + random.nextInt(3); i > 0; i--) {
      EntryBatch batch = batch(first);
      batches.add(batch);
      first = (int) batch.lastIndex() + 1;
      // Occasionally generate a batch that overwrites entries of the previous batch.
      if (random.nextInt(10) == 0) {
        first = (int) batch.firstIndex() + random.nextInt(batch.count());
      }
    }
    appending = batches;
    storage.append(batches, commit, failure -> done(environment, storage, failure));
  }

  private EntryBatch batch(int first) {
    int count = 1 + random.nextInt(5);
    int length = random.nextInt(50) == 0 ? random.nextInt(100_000) : random.nextInt(400);
    EntryBatch.Builder builder =
        EntryBatch.builder(
            new EntryId(first, ballot.term()), count, (long) count * length, 1_000_000L + first);
    for (int i = 0; i < count; i++) {
      byte[] payload = new byte[length];
      java.util.Arrays.fill(payload, (byte) random.nextInt(3));
      builder.add(EntryType.COMMAND, payload);
    }
    return builder.build();
  }

  private List<Entry> withAppended(List<Entry> before, List<EntryBatch> batches, int entries) {
    List<Entry> after = new ArrayList<>(before);
    int left = entries;
    for (EntryBatch batch : batches) {
      EntryBatch.Cursor cursor = batch.cursor();
      while (left > 0 && cursor.next()) {
        after.subList((int) cursor.index() - 1, after.size()).clear();
        after.add(new Entry(cursor.term(), simulation.checksum(cursor.payload())));
        left--;
      }
    }
    return after;
  }

  private List<Entry> readAll(RaftStorage storage) throws StorageException {
    List<Entry> found = new ArrayList<>();
    long last = storage.log().last().index();
    while (found.size() < last) {
      EntryBatch batch = storage.read(found.size() + 1L, 64 << 10);
      if (batch.isEmpty()) {
        throw simulation.failure(
            "WAL",
            "cannot read entry " + (found.size() + 1) + ", although the last index is " + last);
      }
      found = withAppended(found, List.of(batch), Integer.MAX_VALUE);
    }
    return found;
  }

  private void checkRead(RaftStorage storage) {
    long index = 1L + random.nextInt(log.size());
    try {
      EntryBatch batch = storage.read(index, random.logUniform(1, 100_000));
      List<Entry> expected = log.subList((int) index - 1, (int) batch.lastIndex());
      if (batch.firstIndex() != index
          || !withAppended(log.subList(0, (int) index - 1), List.of(batch), Integer.MAX_VALUE)
              .subList((int) index - 1, (int) batch.lastIndex())
              .equals(expected)) {
        throw simulation.failure(
            "WAL", "reading index " + index + " returned wrong entries: " + batch);
      }
    } catch (StorageException e) {
      throw simulation.failure(
          "WAL", "cannot read entry " + index + " of " + log.size() + ": " + e);
    }
  }

  /// Checks that recovery returned all completed writes, plus at most a prefix of the write in
  /// progress.
  private void checkRecovery(RaftStorage storage) throws StorageException {
    List<Entry> found = readAll(storage);
    List<EntryBatch> begun = appending;
    boolean legal = found.equals(log);
    int entries = begun == null ? 0 : begun.stream().mapToInt(EntryBatch::count).sum();
    for (int some = 1; begun != null && some <= entries && !legal; some++) {
      legal = found.equals(withAppended(log, begun, some));
    }
    if (!legal) {
      throw simulation.failure(
          "WAL",
          "recovered "
              + found.size()
              + " entries, "
              + log.size()
              + " were durable, under way "
              + begun
              + ", the first difference is at "
              + firstDifference(found));
    }
    if (!storage.ballot().equals(ballot) && !storage.ballot().equals(voting)) {
      throw simulation.failure(
          "WAL", "recovered " + storage.ballot() + ", durable " + ballot + ", under way " + voting);
    }
    if (storage.identity().startCounter() <= bootCounter) {
      throw simulation.failure(
          "WAL", "boot counter " + storage.identity().startCounter() + " was reused");
    }
    bootCounter = storage.identity().startCounter();
    if (storage.report().tornBytes() > 0) {
      tornTails++;
    }
    log = found;
    ballot = storage.ballot();
    appending = null;
    voting = null;
    commit = Math.min(commit, log.size());
  }

  private int firstDifference(List<Entry> found) {
    int at = 0;
    while (at < Math.min(found.size(), log.size()) && found.get(at).equals(log.get(at))) {
      at++;
    }
    return at + 1;
  }
}
