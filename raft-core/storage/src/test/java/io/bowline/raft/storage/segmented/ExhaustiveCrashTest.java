package io.bowline.raft.storage.segmented;

import static io.bowline.raft.storage.directory.StorageFixture.SMALL;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.bootstrap;
import static io.bowline.raft.storage.directory.StorageFixture.recovered;
import static io.bowline.raft.storage.directory.StorageFixture.resume;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static io.bowline.raft.storage.directory.StorageFixture.tryAppend;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Cuts the power before each disk operation of a workload, and recovers with every subset of the
/// unsynced sectors and directory entries. Acknowledged entries must survive, and only appended
/// entries may appear.
class ExhaustiveCrashTest {

  /// How far the workload had progressed at the power cut.
  private static final class Progress {
    private final List<List<String>> states = new ArrayList<>();
    private int acknowledged;
    private long ballot;
    private long ballotAsked;

    Progress(List<String> before, long ballot) {
      states.add(before);
      this.ballot = ballot;
      this.ballotAsked = ballot;
    }
  }

  private interface Workload {
    void run(CrashDisk disk, Progress progress) throws StorageException;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4096})
  void recoversFromCrashAtAnyPointOfThreeCommits(int writeUnit) throws Exception {
    CrashDisk fresh = new CrashDisk().withWriteUnit(writeUnit);
    bootstrap(fresh).close();

    int cases =
        crashAtEveryOperation(fresh, StorageOptions.defaults(), ExhaustiveCrashTest::threeCommits);

    assertThat(cases).isGreaterThan(100);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4096})
  void recoversFromCrashAtAnyPointOfSegmentRoll(int writeUnit) throws Exception {
    CrashDisk nearlyFull = new CrashDisk().withWriteUnit(writeUnit);
    try (RaftStorage storage = bootstrap(nearlyFull, SMALL)) {
      saveBallot(storage, 1);
      append(storage, Entries.batch(1, 1, 1, 60_500));
    }

    int cases = crashAtEveryOperation(nearlyFull, SMALL, ExhaustiveCrashTest::threeCommits);

    assertThat(cases).isGreaterThan(200);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4096})
  void crashedBootstrapCanBeRepeatedOrResumed(int writeUnit) throws Exception {
    CrashDisk uninterrupted = new CrashDisk().withWriteUnit(writeUnit);
    bootstrap(uninterrupted);
    for (int cut = 0; cut < uninterrupted.operations(); cut++) {
      CrashDisk disk = new CrashDisk().withWriteUnit(writeUnit);
      disk.cutBefore(cut);
      try {
        bootstrap(disk);
        throw new AssertionError("expected a power cut before operation " + cut);
      } catch (CrashDisk.PowerCut _) {
        for (CrashDisk after : disk.crashStates()) {
          RaftStorage storage =
              StorageFixture.on(after).exists() ? resume(after) : bootstrap(after);
          assertThat(recovered(storage)).isEmpty();
          StorageFixture.completeBootstrap(storage); // bootstrap may have been interrupted
          saveBallot(storage, 1);
          append(storage, Entries.batch(1, 1, 1, 10));
          assertThat(recovered(resume(after.afterPowerCut(false)))).hasSize(1);
        }
      }
    }
  }

  private static void threeCommits(CrashDisk disk, Progress progress) throws StorageException {
    try (RaftStorage storage = resume(disk, SMALL)) {
      long next = recovered(storage).size() + 1L;
      vote(storage, progress, 2);
      commit(storage, progress, Entries.batch(next, 2, 2, 100));
      vote(storage, progress, 3);
      commit(
          storage, progress, Entries.batch(next + 2, 3, 1, 1200), Entries.batch(next + 3, 3, 1, 9));
      vote(storage, progress, 4);
      commit(
          storage, progress, Entries.batch(next + 1, 4, 1, 50), Entries.batch(next + 2, 4, 2, 400));
    }
  }

  private static void vote(RaftStorage storage, Progress progress, long term) {
    progress.ballotAsked = term;
    saveBallot(storage, term);
    progress.ballot = term;
  }

  private static void commit(RaftStorage storage, Progress progress, EntryBatch... batches) {
    List<String> state = new ArrayList<>(progress.states.getLast());
    for (EntryBatch batch : batches) {
      while (state.size() >= batch.firstIndex()) {
        state.removeLast();
      }
      state.addAll(Entries.texts(batch));
    }
    progress.states.add(state);
    assertThat(tryAppend(storage, batches)).isNull();
    progress.acknowledged = progress.states.size() - 1;
  }

  private static int crashAtEveryOperation(
      CrashDisk start, StorageOptions options, Workload workload) throws StorageException {
    CrashDisk read = start.afterProcessCrash();
    RaftStorage begin = resume(read, options);
    List<String> before = recovered(begin);
    long ballot = begin.ballot().term();
    CrashDisk uninterrupted = start.afterProcessCrash();
    workload.run(uninterrupted, new Progress(before, ballot));
    int cases = 0;
    for (int cut = 0; cut <= uninterrupted.operations(); cut++) {
      CrashDisk disk = start.afterProcessCrash();
      disk.cutBefore(cut);
      Progress progress = new Progress(before, ballot);
      try {
        workload.run(disk, progress);
      } catch (CrashDisk.PowerCut _) {
        assertThat(cut).isLessThan(uninterrupted.operations());
      }
      for (CrashDisk after : disk.crashStates()) {
        cases++;
        check(after, options, progress);
      }
    }
    return cases;
  }

  private static void check(CrashDisk disk, StorageOptions options, Progress progress)
      throws StorageException {
    RaftStorage storage = resume(disk, options);
    List<String> found = recovered(storage);
    if (progress.acknowledged > 0) {
      assertThat(progress.states.subList(progress.acknowledged, progress.states.size()))
          .contains(found);
    }
    assertThat(storage.ballot().term())
        .isBetween(progress.ballot, Math.max(1, progress.ballotAsked));

    // Recovered data is durable before use, so a second power cut loses nothing (durability.md rule
    // D-h).
    RaftStorage again = resume(disk.afterPowerCut(false), options);
    assertThat(recovered(again)).isEqualTo(found);
    assertThat(again.ballot()).isEqualTo(storage.ballot());

    // New appends must survive another power cut too.
    saveBallot(storage, 5);
    append(storage, Entries.batch(found.size() + 1L, 5, 1, 33));
    List<String> more = recovered(resume(disk.afterPowerCut(false), options));
    assertThat(more).hasSize(found.size() + 1);
    assertThat(more.subList(0, found.size())).isEqualTo(found);
  }
}
