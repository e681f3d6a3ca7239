package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.StateSnapshot;
import io.bowline.raft.TimedStateMachine;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.model.Codec;
import io.bowline.raft.rocksdb.Scripts.Script;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Gives the same random commands to a replica that holds writes and to one that does not, between
/// random releases, syncs, views and crashes. Every read must give the same result.
class HoldingEquivalenceTest {
  private static final Table<Long, Long> ROWS = Table.of("rows", KeyCodec.int64(), Codec.int64());
  private static final TimerTable<Long> TIMERS = TimerTable.of("timers", KeyCodec.int64());
  private static final int KEYS = 24;

  private static final TimedRocksApplication<Script, Boolean> APPLICATION =
      new TimedRocksApplication<>() {
        @Override
        public Boolean apply(Script script, RocksTransaction tx) throws Exception {
          return Scripts.APPLICATION.apply(script, tx);
        }

        @Override
        public OptionalLong nextDeadline(RocksView view) {
          return TIMERS.nextDeadline(view);
        }

        @Override
        public Script tick() {
          return _ -> {};
        }
      };

  private record Command(long seed, List<Object> reads) {}

  private record OpenView(StateSnapshot view, ByteBuffer expected) {}

  private record Sync(Callable<Void> task, long index) {}

  private final RocksStateMachine<Script, Boolean> plain = RocksStateMachine.inMemory(APPLICATION);
  private final NavigableMap<Long, Command> log = new TreeMap<>();
  private final Deque<OpenView> views = new ArrayDeque<>();
  private final Deque<Sync> syncs = new ArrayDeque<>();
  @TempDir private Path directory;
  private RocksStateMachine<Script, Boolean> holder;
  private boolean isOnDisk;
  private volatile boolean isFull;
  private Random random;
  private long storedIndex;
  private long syncedIndex;
  private int stepsWithHeldWrites;

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void replicasAgreeInMemory(long seed) throws Exception {
    holder = RocksStateMachine.inMemory(APPLICATION);
    run(seed, 1_500);
  }

  /// The disk is sometimes full, so that held writes lie above deferred ones.
  @ParameterizedTest
  @ValueSource(longs = {9, 10})
  void replicasAgreeOnRocksDb(long seed) throws Exception {
    ForwardingDisk disk =
        new ForwardingDisk(new FileDisk()) {
          @Override
          public long usableBytes(Path path) {
            return isFull ? 0 : Long.MAX_VALUE;
          }
        };
    RocksConfig config = RocksConfig.defaults().withMemoryBytes(4 << 20);
    holder = RocksStateMachine.create(config.openEngine(directory, disk), APPLICATION);
    isOnDisk = true;
    try {
      run(seed, 500);
    } finally {
      isFull = false;
      holder.close();
    }
  }

  private void run(long seed, int steps) throws Exception {
    random = new Random(seed);
    log.put(0L, new Command(0, List.of()));
    holder.holdWritesAfter(0);
    for (int step = 0; step < steps; step++) {
      switch (random.nextInt(40)) {
        case 0, 1, 2, 3 -> release(random.nextLong(storedIndex, log.lastKey() + 1));
        case 4, 5 ->
            views.add(
                new OpenView(holder.canonicalForm(), ByteBuffer.wrap(Scripts.snapshot(plain))));
        case 6, 7 -> checkOldestView();
        case 8 -> syncs.add(new Sync(holder.beginSync(), log.lastKey()));
        case 9 -> runOldestSync();
        case 10 -> restart(random.nextBoolean());
        case 11 -> setFull(isOnDisk && !isFull);
        default -> applyNewCommand();
      }
      assertThat(Scripts.storedIndex(holder)).isEqualTo(log.floorKey(storedIndex));
      assertThat(holder.stateHash()).isEqualTo(plain.stateHash());
      assertThat(nextDeadline(holder)).isEqualTo(nextDeadline(plain));
      stepsWithHeldWrites += storedIndex < log.lastKey() ? 1 : 0;
    }
    assertThat(stepsWithHeldWrites).isGreaterThan(steps / 2);
  }

  private static OptionalLong nextDeadline(RocksStateMachine<?, ?> state) throws Exception {
    return ((TimedStateMachine<?, ?>) state).nextDeadline();
  }

  /// Indexes have gaps, so that the log can end within a batch.
  private void applyNewCommand() throws Exception {
    long index = log.lastKey() + random.nextInt(1, 4);
    long seed = random.nextLong();
    log.put(index, new Command(seed, apply(plain, index, seed)));
    if (random.nextInt(20) == 0) {
      storedIndex = index;
      holder.holdWritesAfter(random.nextBoolean() ? index : Long.MAX_VALUE);
    }
    replay(index);
    release(storedIndex);
  }

  private void replay(long index) throws Exception {
    assertThat(apply(holder, index, log.get(index).seed())).isEqualTo(log.get(index).reads());
  }

  private static List<Object> apply(RocksStateMachine<Script, Boolean> state, long index, long seed)
      throws Exception {
    List<Object> reads = new ArrayList<>();
    Random steps = new Random(seed);
    Scripts.applyAt(
        state,
        index,
        tx -> {
          for (int i = steps.nextInt(8); i > 0; i--) {
            runRandomStep(tx, steps, reads);
          }
        });
    return reads;
  }

  private static void runRandomStep(RocksTransaction tx, Random steps, List<Object> reads) {
    long key = steps.nextInt(KEYS);
    Table.Range<Long, Long> range =
        steps.nextBoolean() ? ROWS.range().from(key) : ROWS.range().through(key).reversed();
    switch (steps.nextInt(12)) {
      case 0, 1, 2 -> tx.put(ROWS, key, steps.nextLong());
      case 3 -> tx.delete(ROWS, key);
      case 4 -> reads.add(tx.get(ROWS, key));
      case 5 -> reads.add(tx.scan(range).limit(steps.nextInt(KEYS)).toList());
      case 6 -> tx.keys(range).limit(3).forEach(found -> reads.add(tx.remove(ROWS, found)));
      case 7, 8 -> TIMERS.put(tx, key, tx.timeNanos() + steps.nextInt(5_000));
      case 9 -> TIMERS.remove(tx, key);
      case 10 -> reads.add(TIMERS.removeDue(tx));
      default -> tx.rollback();
    }
  }

  private void release(long index) {
    storedIndex = index;
    long heldBytes = holder.holdWritesAfter(index).orElseThrow();
    assertThat(Long.signum(heldBytes)).isEqualTo(index < log.lastKey() ? 1 : 0);
  }

  private void checkOldestView() throws Exception {
    OpenView oldest = views.poll();
    if (oldest != null) {
      try (StateSnapshot view = oldest.view()) {
        ByteArrayOutputStream actual = new ByteArrayOutputStream();
        view.writeTo(actual);
        assertThat(actual.toByteArray()).isEqualTo(oldest.expected().array());
      }
    }
  }

  private void runOldestSync() throws Exception {
    Sync oldest = syncs.poll();
    if (oldest != null && oldest.index() > storedIndex) {
      assertThatThrownBy(oldest.task()::call).hasMessageContaining("entry " + oldest.index());
    } else if (oldest != null) {
      setFull(false);
      oldest.task().call();
      syncedIndex = oldest.index();
    }
  }

  /// A failed sync makes the database measure its space.
  private void setFull(boolean full) throws Exception {
    isFull = full;
    if (full) {
      release(log.lastKey());
      applyNewCommand();
      release(log.lastKey());
      assertThatThrownBy(holder.beginSync()::call).hasMessageContaining("no space");
    }
    assertThat(holder.isOutOfDiskSpace()).isEqualTo(full);
  }

  /// Without a crash, another node takes over the same state machine.
  private void restart(boolean crashes) throws Exception {
    setFull(false);
    while (!views.isEmpty()) {
      checkOldestView();
    }
    syncs.clear();
    if (crashes && !isOnDisk) {
      holder = holder.afterCrash();
    } else {
      holder.discardHeldWrites();
      if (crashes) {
        holder.reopenDatabase();
      }
    }
    long position = Scripts.storedIndex(holder);
    assertThat(position).isBetween(syncedIndex, storedIndex);
    assertThat(holder.holdWritesAfter(storedIndex)).hasValue(0);
    for (long index : log.tailMap(position, false).keySet()) {
      replay(index);
    }
  }
}
