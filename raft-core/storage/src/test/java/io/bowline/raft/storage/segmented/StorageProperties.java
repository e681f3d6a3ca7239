package io.bowline.raft.storage.segmented;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;

/// Checks random appends, overwrites, votes, idle periods, restarts and crashes against a list
/// model. Acknowledged entries must survive, and only appended entries may appear.
class StorageProperties {
  /// The storage under test and its expected content.
  private static final class Run {
    private final SplittableRandom random;
    private final StorageOptions options;
    private final Deque<Runnable> background = new ArrayDeque<>();
    private CrashDisk disk = new CrashDisk();
    private RaftStorage storage;
    private List<String> acknowledged = new ArrayList<>();
    private long term = 1;

    Run(long seed) throws StorageException {
      random = new SplittableRandom(seed);
      options =
          new StorageOptions(
              random.nextBoolean() ? 64 << 10 : 256 << 10, random.nextBoolean() ? 512 : 4096);
      disk.withWriteUnit(random.nextBoolean() ? 1 : 4096);
      storage =
          StorageFixture.completeBootstrap(
              provider()
                  .bootstrap(
                      StorageFixture.CLUSTER,
                      StorageFixture.GROUP,
                      StorageFixture.NODE,
                      StorageFixture.INITIAL,
                      random));
      StorageFixture.saveBallot(storage, term);
    }

    private SegmentedStorage provider() {
      return new SegmentedStorage(disk, StorageFixture.DIRECTORY, options, background::add);
    }

    private RaftStorage resume() throws StorageException {
      background.clear(); // background tasks die with the process
      return provider()
          .resume(StorageFixture.CLUSTER, StorageFixture.GROUP, StorageFixture.NODE, random);
    }

    void step() throws StorageException {
      int what = random.nextInt(100);
      if (what < 60) {
        append(batches());
      } else if (what < 70) {
        StorageFixture.saveBallot(storage, ++term);
      } else if (what < 78) {
        StorageFixture.idle(storage);
      } else if (what < 86) {
        Runnable task = background.poll();
        if (task != null) {
          task.run();
        }
      } else if (what < 90) {
        storage.close();
        disk = disk.afterPowerCut(random.nextBoolean());
        reopen(List.of(acknowledged));
      } else if (what < 94) {
        disk = disk.afterProcessCrash();
        reopen(List.of(acknowledged));
      } else {
        crashInAppend();
      }
    }

    private List<EntryBatch> batches() {
      List<EntryBatch> batches = new ArrayList<>();
      int size = acknowledged.size();
      boolean overwrites = size > 0 && random.nextInt(5) == 0;
      long first = overwrites ? size - random.nextInt(Math.min(size, 8)) : size + 1L;
      if (overwrites) {
        StorageFixture.saveBallot(storage, ++term);
      }
      int count = 1 + random.nextInt(3);
      for (int i = 0; i < count; i++) {
        int entries = 1 + random.nextInt(random.nextInt(10) == 0 ? 200 : 4);
        int bytes = random.nextInt(random.nextInt(10) == 0 ? 3000 : 100);
        batches.add(Entries.batch(first, term, entries, bytes));
        first += entries;
      }
      return batches;
    }

    private List<String> after(List<EntryBatch> batches) {
      List<String> state =
          new ArrayList<>(acknowledged.subList(0, (int) batches.getFirst().firstIndex() - 1));
      batches.forEach(batch -> state.addAll(Entries.texts(batch)));
      return state;
    }

    private void append(List<EntryBatch> batches) {
      StorageFixture.append(storage, batches.toArray(new EntryBatch[0]));
      acknowledged = after(batches);
    }

    /// Crashes during an append; a random subset of unsynced changes survives.
    private void crashInAppend() throws StorageException {
      List<EntryBatch> batches = batches();
      disk.cutBefore(disk.operations() + random.nextInt(4));
      List<List<String>> allowed = new ArrayList<>(List.of(acknowledged, after(batches)));
      try {
        append(batches);
        allowed.removeFirst();
      } catch (CrashDisk.PowerCut _) {
        assertThat(disk.operations()).isPositive();
      }
      Set<CrashDisk.Unsynced> surviving = new HashSet<>(disk.unsynced());
      surviving.removeIf(_ -> random.nextInt(3) == 0);
      disk = random.nextBoolean() ? disk.afterPowerCut(surviving) : disk.afterProcessCrash();
      reopen(allowed);
    }

    private void reopen(List<List<String>> allowed) throws StorageException {
      storage = resume();
      List<String> found = StorageFixture.recovered(storage);
      assertThat(allowed).contains(found);
      assertThat(storage.ballot().term()).isEqualTo(term);
      acknowledged = found;
    }

    void readAnywhere() throws StorageException {
      if (acknowledged.isEmpty()) {
        return;
      }
      int first = 1 + random.nextInt(acknowledged.size());
      long maxBytes = 1L + random.nextInt(100_000);
      EntryBatch batch = storage.read(first, maxBytes);
      List<String> texts = Entries.texts(batch);
      assertThat(texts).isNotEmpty();
      assertThat(texts).isEqualTo(acknowledged.subList(first - 1, first - 1 + texts.size()));
      assertThat(batch.count() == 1 || batch.byteLength() <= maxBytes).isTrue();
    }
  }

  @Tag("slow")
  @Property(tries = 150)
  void acknowledgedEntriesSurviveManyMoreRuns(@ForAll long seed) throws Exception {
    acknowledgedEntriesSurviveRandomOperationsAndCrashes(seed);
  }

  @Property(tries = 25)
  void acknowledgedEntriesSurviveRandomOperationsAndCrashes(@ForAll long seed) throws Exception {
    Run run = new Run(seed);
    for (int i = 0; i < 80; i++) {
      run.step();
      run.readAnywhere();
    }
  }
}
