package io.bowline.raft.storage.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.TermRun;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.shared.format.SegmentFiles;
import io.bowline.raft.storage.shared.format.SharedLogManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that groups in a shared log share writes and fsyncs while their data stays separate.
class SharedLogTest extends SharedLogTestBase {
  private static final Path MEMORY = Path.of("/data/host");

  /// While this is set, the flushes of [#openPausable] wait in [#queued].
  private final AtomicBoolean paused = new AtomicBoolean();

  private final List<Runnable> queued = new ArrayList<>();

  private Path directory() {
    return temp.resolve("host");
  }

  private SharedLog openPausable() throws IOException {
    Executor writer =
        task -> {
          if (paused.get()) {
            queued.add(task);
          } else {
            task.run();
          }
        };
    return SharedLog.open(
        MEMORY,
        StorageFixture.CLUSTER,
        StorageFixture.NODE,
        StorageFixture.SMALL,
        new SharedLog.Dependencies(
            new CrashDisk(), writer, Runnable::run, new SplittableRandom(1)));
  }

  @Test
  void writeAdvancesOnlyWhileItIsQueued() throws IOException {
    SharedLog log = open(temp.resolve("host"));
    RaftStorage watched = createReplica(log, A);
    RaftStorage other = createReplica(log, B);
    List<String> advances = new ArrayList<>();
    SharedLog.onQueueAdvanced(watched, () -> advances.add("advanced"));

    // A vote waits for a second block, which proves the first.
    assertCompletes(done -> watched.saveBallot(new Ballot(2, StorageFixture.OTHER), done));
    assertThat(advances).hasSize(1);
    append(other, 1, 1, 1, 100);

    assertThat(advances).hasSize(1);
  }

  @Test
  void compactionNeverMovesTheStartBackWhileItsRecordIsQueued() throws IOException {
    SharedLog log = openPausable();
    RaftStorage storage = createReplica(log, A);
    append(storage, 1, 1, 9, 100);

    paused.set(true);
    storage.compact(5);
    storage.compact(3);
    paused.set(false);
    queued.forEach(Runnable::run);

    assertThat(queued).isNotEmpty();
    assertThat(storage.compactedIndex()).isEqualTo(5);
    log.close();
  }

  @Test
  void idleGroupKeepsItsDataAndDoesNotPreventDeletingOldSegments() throws IOException {
    SharedLog log = open(directory());
    RaftStorage idle = createReplica(log, A);
    append(idle, 1, 1, 3, 100);
    idle.remember(StorageFixture.OTHER.incarnation(), new BootId(4, 5), _ -> true);
    RaftStorage busy = createReplica(log, B);
    for (long index = 1; index <= 400; index++) {
      append(busy, index, 1, 1, 3_000);
      busy.compact(index - 10);
      assertThat(log.bytes()).isLessThanOrEqualTo(2 * log.liveBytes() + 3 * SEGMENT);
    }
    assertThat(segments(directory())).hasSizeLessThan(6);
    assertThat(entries(idle)).containsExactly("1@1:100", "2@1:100", "3@1:100");

    SharedLog again = open(copyOf(directory()));
    RaftStorage found = resume(again, A);
    assertThat(entries(found)).isEqualTo(entries(idle));
    assertThat(found.ballot()).isEqualTo(new Ballot(1, StorageFixture.OTHER));
    assertThat(found.remembered()).isEqualTo(idle.remembered());
    assertThat(entries(resume(again, B))).hasSize(10).endsWith("400@1:3000");
  }

  @Test
  void recreatedGroupDoesNotSeeDestroyedEntries() throws IOException {
    SharedLog log = open(directory());
    RaftStorage first = createReplica(log, A);
    append(first, 1, 1, 5, 100);
    assertThatThrownBy(() -> log.destroy(A)).hasMessageContaining("close it first");
    first.close();
    log.destroy(A);
    assertThat(open(copyOf(directory())).groups()).isEmpty();
    append(createReplica(log, A), 1, 1, 2, 7);

    RaftStorage found = resume(open(copyOf(directory())), A);
    assertThat(found.identity().incarnation()).isNotEqualTo(first.identity().incarnation());
    assertThat(entries(found)).containsExactly("1@1:7", "2@1:7");
  }

  @Test
  void aDiskThatThrowsAnErrorFailsAllWritesAndLeavesNoneWaiting() throws IOException {
    AtomicBoolean throwsNow = new AtomicBoolean();
    SharedLog log =
        open(
            new InterceptingDisk(new CrashDisk())
                .before(
                    Operation.FORCE,
                    _ -> {
                      if (throwsNow.getAndSet(false)) {
                        throw new NoClassDefFoundError("harm");
                      }
                    }),
            MEMORY);
    List<RaftStorage> groups = List.of(createReplica(log, A), createReplica(log, B));
    List<String> completions = new ArrayList<>();
    throwsNow.set(true);

    List<EntryBatch> entries = List.of(Entries.batch(1, 1, 1, 10));
    Completion callback = failure -> completions.add("" + failure);
    assertThatThrownBy(() -> groups.get(0).append(entries, 0, callback))
        .isInstanceOf(NoClassDefFoundError.class);
    groups.get(1).append(entries, 0, callback);

    assertThat(completions).hasSize(2).allMatch(failure -> failure.contains("harm"));
  }

  @Test
  void failedFsyncIsReportedOnceToAGroupThatWritesNothing() throws IOException {
    AtomicBoolean fails = new AtomicBoolean();
    SharedLog log =
        open(
            new InterceptingDisk(new CrashDisk())
                .before(
                    Operation.FORCE,
                    _ -> {
                      if (fails.get()) {
                        throw new IOException("Input/output error");
                      }
                    }),
            MEMORY);
    RaftStorage busy = createReplica(log, A);
    List<IOException> failures = new ArrayList<>();
    createReplica(log, B).onFailure(failures::add);
    fails.set(true);

    busy.append(List.of(Entries.batch(1, 1, 1, 10)), 0, _ -> {});

    assertThat(failures).singleElement().asString().contains("Input/output error");
  }

  @Test
  void closeFailsAQueuedWriteWhoseFlushNeverRuns() throws IOException {
    SharedLog log = openPausable();
    RaftStorage storage = createReplica(log, A);
    List<String> completions = new ArrayList<>();
    paused.set(true);
    storage.append(List.of(Entries.batch(1, 1, 1, 10)), 0, error -> completions.add("" + error));

    log.close();

    assertThat(completions).singleElement().asString().contains("the directory is closed");
  }

  @Test
  void overwriteForgetsTheTermsOfTheOverwrittenEntries() throws IOException {
    SharedLog log = open(new CrashDisk(), MEMORY);
    RaftStorage storage = createReplica(log, A);
    assertCompletes(done -> storage.saveBallot(new Ballot(3, StorageFixture.OTHER), done));
    append(storage, 1, 1, 3, 10);
    append(storage, 4, 2, 2, 10);

    append(storage, 3, 3, 1, 10);
    storage.close();

    assertThat(resume(log, A).log().runs())
        .containsExactly(new TermRun(1, 1, 2), new TermRun(3, 3, 3));
  }

  @Test
  void queuedWritesShareOneFsync() throws IOException {
    List<Runnable> pendingFsyncs = new ArrayList<>();
    AtomicBoolean holds = new AtomicBoolean();
    SharedLog log =
        open(
            new ForwardingDisk(new CrashDisk()) {
              @Override
              protected DiskFile wrap(DiskFile file) {
                return new ForwardingDiskFile(file) {
                  @Override
                  public void force(Completion done) {
                    pendingFsyncs.add(() -> file.force(done));
                    if (!holds.get()) {
                      pendingFsyncs.removeFirst().run();
                    }
                  }
                };
              }
            },
            MEMORY);
    List<RaftStorage> groups = new ArrayList<>();
    for (int number = 0; number < 20; number++) {
      groups.add(createReplica(log, GroupId.of("g" + number)));
    }
    holds.set(true);
    AtomicInteger completions = new AtomicInteger();
    groups.forEach(group ->
        group.append(List.of(Entries.batch(1, 1, 1, 10)), 0, _ -> completions.incrementAndGet()));

    pendingFsyncs.removeFirst().run();
    assertThat(completions).hasValue(1);
    pendingFsyncs.removeFirst().run();
    assertThat(completions).hasValue(20);
    assertThat(pendingFsyncs).isEmpty();
  }

  @Test
  void writeAsLargeAsABlockIsNotPostponedByAVote() throws IOException {
    SharedLog log = openPausable();
    RaftStorage large = createReplica(log, A);
    RaftStorage voter = createReplica(log, B);
    RaftStorage next = createReplica(log, GroupId.of("c"));
    List<String> durable = new ArrayList<>();
    paused.set(true);
    large.append(List.of(Entries.batch(1, 1, 1, 4 << 20)), 0, error -> durable.add("A " + error));
    next.append(List.of(Entries.batch(1, 1, 1, 100)), 0, _ -> durable.add("next"));
    voter.saveBallot(new Ballot(2, StorageFixture.OTHER), _ -> {});

    queued.removeFirst().run();

    assertThat(durable).containsExactly("A null");
    log.close();
  }

  @Test
  void restartOfAPeerHostIsRecordedWithOneWriteForAllGroups() throws IOException {
    CrashDisk disk = new CrashDisk();
    SharedLog log = open(disk, MEMORY);
    RaftStorage a = createReplica(log, A);
    RaftStorage b = createReplica(log, B);
    a.remember(new Incarnation(9, 1), new BootId(1, 1), _ -> true);
    b.remember(new Incarnation(9, 3), new BootId(1, 1), _ -> true);
    a.remember(new Incarnation(9, 1), new BootId(2, 7), _ -> true);
    int before = disk.operations();

    b.remember(new Incarnation(9, 3), new BootId(2, 7), _ -> true);

    assertThat(disk.operations()).isEqualTo(before);
    assertThat(b.remembered()).isEqualTo(Map.of(new Incarnation(9, 3), new BootId(2, 7)));
  }

  /// Runs random operations and restarts, and compares each group with an in-memory model. This
  /// covers recovery of old entries that were copied to the end of the log, after newer ones, to
  /// free old files.
  @Test
  void randomOperationsOnThreeGroupsMatchModel() throws IOException {
    SharedLog log = open(directory());
    List<Model> models = new ArrayList<>();
    for (String name : List.of("a", "b", "c")) {
      models.add(new Model(GroupId.of(name), createReplica(log, GroupId.of(name))));
    }
    Path place = directory();
    for (int step = 1; step <= 1_000; step++) {
      models.get(random.nextInt(10) == 0 ? 0 : 1 + random.nextInt(2)).step();
      if (step % 50 == 0) {
        place = copyOf(place);
        log.close();
        log = open(place);
        for (Model model : models) {
          model.storage = resume(log, model.group);
          assertThat(entries(model.storage))
              .as("%s at step %d", model.group, step)
              .isEqualTo(model.entries);
          assertThat(model.storage.log().last().term()).isEqualTo(model.lastTerm);
          assertThat(model.storage.ballot().term()).isEqualTo(model.term);
        }
      }
    }
  }

  private final class Model {
    final GroupId group;
    final List<String> entries = new ArrayList<>();
    RaftStorage storage;
    long before;
    long term = 1;
    long lastTerm;

    Model(GroupId group, RaftStorage storage) {
      this.group = group;
      this.storage = storage;
    }

    void step() {
      int what = random.nextInt(10);
      if (what == 0 && entries.size() > 1) {
        List<String> gone = entries.subList(0, random.nextInt(entries.size()));
        before += gone.size();
        gone.clear();
        storage.compact(before);
        return;
      } else if (what == 1 && !entries.isEmpty()) {
        entries.subList(random.nextInt(entries.size()), entries.size()).clear();
        term++;
        assertCompletes(completion -> storage.saveBallot(new Ballot(term, null), completion));
      }
      EntryBatch batch =
          Entries.batch(
              before + entries.size() + 1, term, 1 + random.nextInt(4), random.nextInt(1, 900));
      assertCompletes(completion -> storage.append(List.of(batch), 0, completion));
      entries.addAll(Entries.texts(batch));
      lastTerm = term;
    }
  }

  @Test
  void startsWithoutWritesDoNotAccumulateSegments() throws IOException {
    CrashDisk disk = new CrashDisk();
    try (SharedLog log = open(disk, MEMORY)) {
      append(createReplica(log, A), 1, 1, 1, 100);
    }

    for (int start = 0; start < 100; start++) {
      open(disk, MEMORY).close();
    }

    assertThat(disk.list(MEMORY.resolve(SegmentFiles.LOG))).hasSizeLessThan(50);
    assertThat(entries(resume(open(disk, MEMORY), A))).containsExactly("1@1:100");
  }

  @ParameterizedTest
  @ValueSource(longs = {(1 << 15) - 3, (1 << 16) - 3, Integer.MAX_VALUE - 100})
  void writesCleansAndRecoversWithHighSegmentNumbers(long first) throws IOException {
    CrashDisk disk = new CrashDisk();
    disk.createDirectories(MEMORY.resolve(SegmentFiles.LOG));
    SharedLogManifest aged =
        new SharedLogManifest(
            StorageFixture.CLUSTER,
            StorageFixture.NODE,
            1,
            Identity.Starts.first(1),
            first,
            first - 1,
            0);
    new SharedLogRecovery(new SegmentFiles(disk, MEMORY, aged))
        .reopen(SEGMENT, () -> 0, random)
        .close();
    try (SharedLog log = open(disk, MEMORY)) {
      RaftStorage storage = createReplica(log, A);
      for (long index = 1; index <= 100; index++) {
        append(storage, index, 1, 1, 3_000);
        storage.compact(index - 10);
      }
      assertThat(log.segments.manifest().firstSegment()).isGreaterThan(first + 3);
    }

    assertThat(entries(resume(open(disk, MEMORY), A))).hasSize(10).endsWith("100@1:3000");
  }
}
