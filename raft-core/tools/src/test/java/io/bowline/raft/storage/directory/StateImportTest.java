package io.bowline.raft.storage.directory;

import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.GROUP;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import io.bowline.raft.storage.snapshot.SnapshotReader;
import io.bowline.raft.storage.snapshot.Snapshots;
import io.bowline.raft.storage.snapshot.StateSource;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that an import creates either a complete group or one that no node can start.
class StateImportTest {
  private static final GroupSettings SETTINGS = GroupSettings.defaults().withLevels(3, 4);
  private static final Restoration.Wish OPTIONS =
      new Restoration.Wish(CLUSTER, GROUP, NODE, "there:1", SETTINGS, 40);
  private static final EntryId LAST = new EntryId(900, 40);
  private static final byte[] BYTES = Snapshots.content(1, 5_000);
  private static final StateSource STATE = out -> out.write(BYTES);

  private final CrashDisk disk = new CrashDisk();
  private final SplittableRandom random = new SplittableRandom(1);
  private int closes;

  enum Layout {
    GROUP_DIRECTORY,
    HOST_DIRECTORY
  }

  @ParameterizedTest
  @EnumSource
  void importIsDurableAndClosesTheState(Layout layout) throws IOException {
    Identity identity = importState(layout, disk, countingCloses(STATE));

    assertThat(identity.founding().isComplete()).isTrue();
    assertThat(closes).isOne();
    assertThat(startsWithState(layout, disk.afterPowerCut(false))).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void crashAtEachOperationLeavesImportCompleteOrRepeatable(Layout layout) throws IOException {
    importState(layout, disk, STATE);
    Random seeded = new Random(2027);
    int repeated = 0;
    for (int cut = 0; cut < disk.operations(); cut++) {
      CrashDisk crashed = new CrashDisk();
      crashed.cutBefore(cut);
      assertThatThrownBy(() -> importState(layout, crashed, STATE))
          .isInstanceOf(CrashDisk.PowerCut.class);
      for (CrashDisk left : crashed.sampleCrashStates(seeded, 2)) {
        if (!startsWithState(layout, left.copy())) {
          importState(layout, left, STATE);
          assertThat(startsWithState(layout, left)).as("cut before operation %d", cut).isTrue();
          assertThat(left.files()).filteredOn(StateImportTest::isSnapshot).hasSize(1);
          repeated++;
        }
      }
    }
    assertThat(repeated).isGreaterThan(disk.operations());
  }

  @ParameterizedTest
  @EnumSource
  void failingStateLeavesNoGroupAndIsClosed(Layout layout) throws IOException {
    List<Exception> failures =
        List.of(new IOException("a"), new IllegalStateException("b"), new Exception("c"));
    for (Exception failure : failures) {
      StateSource failing =
          out -> {
            out.write(BYTES);
            throw failure;
          };

      assertThatThrownBy(() -> importState(layout, disk, countingCloses(failing)))
          .isInstanceOf(StorageException.class)
          .hasMessageContaining("cannot import into")
          .hasRootCause(failure);
      assertThat(startsWithState(layout, disk.copy())).isFalse();
      assertThat(disk.files()).noneMatch(StateImportTest::isSnapshot);
    }

    assertThat(closes).isEqualTo(failures.size());
    importState(layout, disk, STATE);
    assertThat(startsWithState(layout, disk)).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void writeErrorThatTheStateIgnoresFailsTheImport(Layout layout) throws IOException {
    StateSource ignoring =
        out -> {
          disk.limitTo(disk.used());
          new PrintStream(out).write(new byte[3 << 20]);
          disk.limitTo(Long.MAX_VALUE);
        };

    assertThatThrownBy(() -> importState(layout, disk, ignoring))
        .isInstanceOf(StorageException.class);
    assertThat(startsWithState(layout, disk)).isFalse();
  }

  @Test
  void failedCloseDoesNotFailACompleteImport() throws IOException {
    StateSource unclosable =
        new StateSource() {
          @Override
          public void writeTo(OutputStream out) throws Exception {
            STATE.writeTo(out);
          }

          @Override
          public void close() throws IOException {
            throw new IOException("busy");
          }
        };

    importState(Layout.GROUP_DIRECTORY, disk, unclosable);

    assertThat(startsWithState(Layout.GROUP_DIRECTORY, disk)).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void secondImportIsRefusedAndKeepsTheFirst(Layout layout) throws IOException {
    importState(layout, disk, STATE);

    assertThatThrownBy(() -> importState(layout, disk, countingCloses(out -> out.write(1))))
        .isInstanceOf(DirectoryRefusedException.class)
        .hasMessageMatching(".*import (into an empty directory|under another group ID)");
    assertThat(closes).isOne();
    assertThat(startsWithState(layout, disk)).isTrue();
  }

  @Test
  void importIntoHostKeepsItsOtherGroups() throws IOException {
    importState(Layout.HOST_DIRECTORY, disk, STATE);
    var other = new Restoration.Wish(CLUSTER, GroupId.of("g2"), NODE, "there:1", SETTINGS);

    Restoration.importStateIntoHost(out -> out.write(1), 1, disk, DIRECTORY, other, random);

    assertThat(startsWithState(Layout.HOST_DIRECTORY, disk)).isTrue();
  }

  @Test
  void refusesDirectoryWithForeignFile() throws IOException {
    disk.createDirectories(DIRECTORY);
    disk.create(DIRECTORY.resolve("raft-meta")).close();

    assertThatThrownBy(() -> importState(Layout.GROUP_DIRECTORY, disk, STATE))
        .isInstanceOf(DirectoryRefusedException.class);
    assertThat(disk.list(DIRECTORY)).containsExactly("raft-meta");
  }

  @ParameterizedTest
  @ValueSource(longs = {-1, 0, (1L << 61) + 1})
  void refusesIndexOutOfRangeBeforeWriting(long index) {
    StateSource state = countingCloses(STATE);

    assertThatThrownBy(
            () -> Restoration.importState(state, index, disk, DIRECTORY, OPTIONS, random))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("lastIndex=" + index + " is invalid");
    assertThat(disk.operations()).isZero();
    assertThat(closes).isOne();
  }

  private Identity importState(Layout layout, CrashDisk on, StateSource state) throws IOException {
    return layout == Layout.GROUP_DIRECTORY
        ? Restoration.importState(state, LAST.index(), on, DIRECTORY, OPTIONS, random)
        : Restoration.importStateIntoHost(state, LAST.index(), on, DIRECTORY, OPTIONS, random);
  }

  /// Returns whether the group opens. If it does, it must hold the whole import.
  private boolean startsWithState(Layout layout, CrashDisk on) throws IOException {
    if (layout == Layout.GROUP_DIRECTORY) {
      return startsWithState(StorageFixture.on(on));
    }
    var dependencies = new SharedLog.Dependencies(on, Runnable::run, _ -> {}, random);
    try (SharedLog log =
        SharedLog.open(DIRECTORY, CLUSTER, NODE, StorageOptions.defaults(), dependencies)) {
      return startsWithState(log.storageProvider(GROUP));
    }
  }

  private boolean startsWithState(StorageProvider provider) throws IOException {
    if (!provider.exists()) {
      return false;
    } else if (provider.owner().fenced()) {
      assertThatThrownBy(() -> provider.resume(CLUSTER, GROUP, NODE, random))
          .hasMessageContaining("an import was begun and has not ended");
      return false;
    }
    try (RaftStorage storage = provider.resume(CLUSTER, GROUP, NODE, random);
        SnapshotReader snapshot =
            requireNonNull(storage.snapshots()).open(LAST, SnapshotPace.FREE)) {
      assertThat(snapshot.meta().founding().describe()).containsExactly("n1 VOTER there:1");
      assertThat(snapshot.meta().membership().membership().settings()).isEqualTo(SETTINGS);
      assertThat(snapshot.meta().replicatedTime()).isZero();
      assertThat(snapshot.sessions()).isEmpty();
      assertThat(snapshot.state().readAllBytes()).isEqualTo(BYTES);
      assertThat(storage.log().before()).isEqualTo(LAST);
      assertThat(storage.ballot().term()).isEqualTo(LAST.term());
    }
    return true;
  }

  private static boolean isSnapshot(Path file) {
    return file.startsWith(DIRECTORY.resolve("snapshots"));
  }

  private StateSource countingCloses(StateSource state) {
    return new StateSource() {
      @Override
      public void writeTo(OutputStream out) throws Exception {
        state.writeTo(out);
      }

      @Override
      public void close() {
        closes++;
      }
    };
  }
}
