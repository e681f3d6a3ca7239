package io.bowline.raft.storage.directory.archive;

import static io.bowline.raft.storage.directory.archive.ArchiveFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.archive.ArchiveFixture.HOUR;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome.Committed;
import io.bowline.raft.protocol.AppliedEntries;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Runs random sequences of writes, outages, restarts, rewinds, prunings and lost files against a
/// model of the group. If the check passes, every entry of the window must restore exactly. If
/// nothing was lost, the check must pass.
class ArchiveWindowTest {
  private static final long MINUTE = 60_000;

  @Test
  void checkPassesOnlyIfTheWindowRestoresAndAlwaysIfNothingWasLost() throws IOException {
    int failures = 0;
    int passesAfterALoss = 0;
    for (int seed = 0; seed < Integer.getInteger("bowline.archive.seeds", 40); seed++) {
      Run run = new Run(seed);
      for (int step = 0; step < 40; step++) {
        try {
          run.step();
          boolean passes = run.check();
          failures += passes ? 0 : 1;
          passesAfterALoss += passes && run.hasLoss ? 1 : 0;
        } catch (IOException | AssertionError e) {
          throw new AssertionError("seed " + seed + ", step " + step + ": " + e, e);
        }
      }
    }
    assertThat(failures).isPositive();
    assertThat(passesAfterALoss).isPositive();
  }

  /// The log of one bootstrap ID. An entry's replicated time is the date at which it was applied.
  private static final class History {
    final TreeMap<Long, EntryBatch> log = new TreeMap<>();
    final Membership members;
    final long term;
    long compacted;
    long archived;

    History(long term) {
      this.term = term;
      members =
          Membership.of(
              Member.voter(NodeId.of("n1"), "n1:1").withIncarnation(new Incarnation(1, term)));
    }

    EntryBatch entries(long first, long last) {
      return first > last
          ? EntryBatch.EMPTY
          : EntryBatch.join(List.copyOf(log.subMap(first, last + 1).values()));
    }

    SnapshotMeta snapshot(long index) {
      return new SnapshotMeta(
          new SnapshotId(term, index),
          new EntryId(index, term),
          log.get(index).lastTime(),
          members,
          new EntryBatch.MembershipAt(EntryId.ZERO, members));
    }
  }

  private static final class Run {
    final CrashDisk disk = new CrashDisk();
    final Map<FoundingId, History> histories = new HashMap<>();
    final Random random;
    final Duration keep;
    ArchiveFixture fixture;
    History live;
    long now = 100 * HOUR;
    boolean hasLoss;

    Run(int seed) throws IOException {
      random = new Random(seed);
      keep = Duration.ofMinutes(20 + random.nextInt(100));
      start(keep);
      beginHistory(10);
    }

    void start(Duration option) {
      fixture = new ArchiveFixture(disk, "shop", new ArchivePolicy(Duration.ofMinutes(25), option));
    }

    void beginHistory(long index) throws IOException {
      live = new History(1 + 1_000_000L * histories.size());
      histories.put(FoundingId.of(live.members), live);
      write(index);
      catchUp();
    }

    void write(long index) {
      now += 1_000;
      live.log.put(
          index,
          EntryBatch.builder(new EntryId(index, live.term), 1, 8, now * 1_000_000)
              .add(EntryType.COMMAND, Snapshots.content(random.nextLong(), 8))
              .build());
    }

    void step() throws IOException {
      int action = random.nextInt(20);
      if (action == 0) {
        loseFile();
        return;
      }
      now += (1 + random.nextInt(12)) * MINUTE;
      for (int count = random.nextInt(3); count > 0; count--) {
        write(live.log.lastKey() + 1);
      }
      switch (action) {
        case 1 -> beginHistory(random.nextLong(live.log.firstKey(), live.archived + 1) + 1);
        case 2, 3, 4, 5, 6, 7 -> {
          fixture.archiver.close();
          start(null);
        }
        case 8 -> now += HOUR;
        case 9 -> live.compacted = live.log.lastKey();
        case 10 -> loseInLiveFolder(random.nextInt(4) == 0 ? "" : FolderManifest.NAME);
        default -> {}
      }
      catchUp();
      if (random.nextBoolean()) {
        fixture.archiver.prune(now);
      }
    }

    void loseFile() throws IOException {
      List<Path> files = new ArrayList<>();
      for (Path folder : Archive.folderPaths(disk, DIRECTORY)) {
        disk.list(folder).stream()
            .filter(name -> name.matches("\\d.*"))
            .forEach(name -> files.add(folder.resolve(name)));
      }
      if (!files.isEmpty()) {
        disk.lose(files.get(random.nextInt(files.size())));
        hasLoss = true;
      }
    }

    void loseInLiveFolder(String prefix) throws IOException {
      Path folder = DIRECTORY.resolve("orders." + FoundingId.of(live.members));
      for (String name : disk.list(folder)) {
        if (name.startsWith(prefix)) {
          disk.lose(folder.resolve(name));
          hasLoss |= !name.equals(FolderManifest.NAME);
        }
      }
    }

    void catchUp() throws IOException {
      Archiver archiver = fixture.archiver;
      FoundingId id = FoundingId.of(live.members);
      long last = live.log.lastKey();
      for (boolean isCurrent = false; !isCurrent; ) {
        if (archiver.nextIndex() <= live.compacted) {
          archiver.skipGap();
          hasLoss = true;
        }
        long next = id.equals(archiver.bootstrapId()) ? archiver.nextIndex() : Long.MAX_VALUE;
        try {
          isCurrent =
              archiver.append(
                  new Committed<>(
                      id, last, new AppliedEntries(live.entries(next, last), now, now * 1_000_000)),
                  now);
        } catch (NoSuchFileException _) {
          // The open segment is lost.
          assertThat(hasLoss).isTrue();
        }
      }
      live.archived = last;
      if (archiver.isBackupDue(now)) {
        fixture.store(ArchiveFixture.backupBytes(live.snapshot(last)), now);
      }
    }

    boolean check() throws IOException {
      List<Archive> folders = Archive.find(disk, DIRECTORY);
      var problems =
          ArchiveCheck.run(
              folders, Duration.ofMinutes(5), Instant.EPOCH, Instant.ofEpochMilli(now));
      if (!problems.isEmpty()) {
        assertThat(hasLoss).as("a loss explains %s", problems).isTrue();
        return false;
      }
      assertThat(ArchiveSearch.currentHistory(folders).locateLast().last())
          .isEqualTo(new EntryId(live.archived, live.term));
      for (Archive folder : folders) {
        History history = histories.get(folder.bootstrapId());
        for (EntryBatch entry : history.log.headMap(history.archived, true).values()) {
          if (entry.lastTime() / 1_000_000 >= now - keep.toMillis()) {
            assertRestores(folder, history, entry.last());
          }
        }
      }
      return true;
    }

    void assertRestores(Archive folder, History history, EntryId entry) throws IOException {
      Archive.Target target = folder.locate(entry.index());
      long base = target.backup().last().index();
      ByteArrayOutputStream expected = new ByteArrayOutputStream();
      history.entries(base + 1, entry.index()).writeTo(expected::write);
      ByteArrayOutputStream replayed = new ByteArrayOutputStream();
      Archive.Cursor cursor = target.entries();
      for (DatedEntries dated = cursor.next(); dated != null; dated = cursor.next()) {
        dated.entries().writeTo(replayed::write);
      }
      assertThat(target.last()).isEqualTo(entry);
      assertThat(folder.files().verifyBackup(target.backup().file()).id())
          .isEqualTo(history.snapshot(base).id());
      assertThat(replayed.toByteArray()).isEqualTo(expected.toByteArray());
    }
  }
}
