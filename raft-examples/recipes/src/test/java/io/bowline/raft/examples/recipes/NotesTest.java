package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.SimulatedService;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checks the back-fill and the migration of docs/guide/migrations.md.
@Tag("slow")
class NotesTest {
  /// Saves a note as the first version did.
  private static final CommandType<Notes.Save, Boolean> SAVE_OLD =
      CommandType.of("save-old", JacksonCodec.stable(Notes.Save.class), Codec.bool());

  private static final Duration UNTIL_DONE = Duration.ofMinutes(1);

  /// The large rows together exceed the limits of one command.
  @ParameterizedTest
  @CsvSource({"170, 102400, 41", "1001, 1, 1000"})
  void backFillIndexesEveryRowInPages(int rows, int textBytes, int firstPage) {
    var notes = withOldRows(IndexedNotes.SERVICE, rows, textBytes);

    notes.call(IndexedNotes.START_FILL, "");
    notes.letPass(Duration.ZERO);
    assertThat(size(notes, IndexedNotes.BY_AUTHOR)).isEqualTo(firstPage);
    notes.call(Notes.SAVE, new Notes.Save(id(0), "bob", "already indexed"));
    notes.call(Notes.SAVE, new Notes.Save("new", "bob", "not reached yet"));
    assertThat(notes.call(IndexedNotes.COUNT, "ada")).isEqualTo(rows - 1);
    notes.letPass(UNTIL_DONE);

    assertThat(size(notes, IndexedNotes.FILLED)).isOne();
    assertThat(notes.call(IndexedNotes.COUNT, "ada")).isEqualTo(rows - 1);
    assertThat(notes.call(IndexedNotes.COUNT, "bob")).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({"170, 102400, 41", "1002, 1, 1000"})
  void migrationMovesEveryRowInPagesAndKeepsLaterWrites(int rows, int textBytes, int firstPage) {
    var notes = withOldRows(MigratedNotes.SERVICE, rows, textBytes);
    var converted = new MigratedNotes.SharedNote(List.of("ada"), "x".repeat(textBytes));

    notes.call(MigratedNotes.START_MIGRATION, "");
    notes.letPass(Duration.ZERO);
    assertThat(size(notes, MigratedNotes.SHARED_NOTES)).isEqualTo(firstPage);
    notes.call(Notes.SAVE, new Notes.Save(id(firstPage), "bob", "edited"));
    assertThat(notes.call(MigratedNotes.FIND, id(rows - 1))).contains(converted);
    assertThat(notes.call(MigratedNotes.IS_MIGRATED, "")).isFalse();
    notes.letPass(UNTIL_DONE);

    assertThat(notes.call(MigratedNotes.IS_MIGRATED, "")).isTrue();
    assertThat(size(notes, MigratedNotes.SHARED_NOTES)).isEqualTo(rows);
    assertThat(notes.call(MigratedNotes.FIND, id(rows - 1))).contains(converted);
    assertThat(notes.call(MigratedNotes.FIND, id(firstPage)))
        .contains(new MigratedNotes.SharedNote(List.of("bob"), "edited"));
  }

  @Test
  void indexIsBuiltOnlyAfterTheRaise() {
    SimulatedCluster cluster = SimulatedCluster.of(3);
    var notes = release(cluster, IndexedNotes.SERVICE);

    notes.write(IndexedNotes.START_FILL, "");
    cluster.letPass(Duration.ofSeconds(1));

    assertThat(notes.read(IndexedNotes.COUNT, "ada")).isEqualTo(4);
    cluster.settle();
  }

  @Test
  void rowsMoveOnlyAfterTheRaise() {
    SimulatedCluster cluster = SimulatedCluster.of(3);
    var notes = release(cluster, MigratedNotes.SERVICE);
    assertThat(notes.read(MigratedNotes.IS_MIGRATED, "")).isFalse();

    notes.write(MigratedNotes.START_MIGRATION, "");
    cluster.letPass(Duration.ofSeconds(1));

    assertThat(notes.read(MigratedNotes.IS_MIGRATED, "")).isTrue();
    cluster.settle();
  }

  /// Saves a note after each node's upgrade, while the simulator compares the replicas' states.
  private static SimulatedService<Command, Reply> release(
      SimulatedCluster cluster, RocksService next) {
    var notes =
        cluster.serve(ServiceUnderTest.of(next).upgradedFrom(ServiceUnderTest.of(Notes.SERVICE)));
    notes.write(Notes.SAVE, new Notes.Save("old", "ada", "text"));
    for (NodeId node : cluster.nodes()) {
      cluster.upgrade(node);
      notes.write(Notes.SAVE, new Notes.Save(node.toString(), "ada", "text"));
      cluster.settle();
    }
    cluster.change(new MemberChange.RaiseApplicationLevel(2));
    return notes;
  }

  private static RocksStateMachine<Command, Reply> withOldRows(
      RocksService service, int rows, int textBytes) {
    var notes = service.command(SAVE_OLD, Notes::save).inMemory();
    for (int row = 0; row < rows; row++) {
      notes.call(SAVE_OLD, new Notes.Save(id(row), "ada", "x".repeat(textBytes)));
    }
    return notes;
  }

  private static String id(int row) {
    return Integer.toString(10_000 + row);
  }

  private static long size(RocksStateMachine<Command, Reply> notes, Table<?, ?> table) {
    return notes.inspect(view -> view.keys(table.range()).count());
  }
}
