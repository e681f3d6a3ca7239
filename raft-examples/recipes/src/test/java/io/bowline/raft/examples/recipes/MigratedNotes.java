package io.bowline.raft.examples.recipes;

import static io.bowline.raft.examples.recipes.Notes.NOTE;
import static io.bowline.raft.examples.recipes.Notes.NOTES;

import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.examples.recipes.Notes.Note;
import io.bowline.raft.examples.recipes.Notes.Save;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimerTable;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// A second version of [Notes], which changes a stored type (docs/guide/migrations.md).
final class MigratedNotes {
  record SharedNote(List<String> authors, String text) {}

  static final Table<String, SharedNote> SHARED_NOTES =
      Table.of("shared-notes", KeyCodec.utf8(), JacksonCodec.stable(SharedNote.class));
  static final TimerTable<String> MIGRATION = TimerTable.of("migration", KeyCodec.utf8());

  static final CommandType<String, Boolean> START_MIGRATION =
      CommandType.of("start-migration", Codec.utf8(), Codec.bool()).since(2);
  static final QueryType<String, Optional<SharedNote>> FIND =
      QueryType.of("find", Codec.utf8(), Codec.optional(JacksonCodec.stable(SharedNote.class)));
  static final QueryType<String, Boolean> IS_MIGRATED =
      QueryType.of("is-migrated", Codec.utf8(), Codec.bool());

  static final RocksService SERVICE =
      RocksService.of(NOTES, SHARED_NOTES)
          .command(Notes.SAVE, MigratedNotes::save)
          .command(START_MIGRATION, MigratedNotes::startMigration)
          .timers(MIGRATION, MigratedNotes::migrate)
          .lookup(FIND, MigratedNotes::find)
          .scan(IS_MIGRATED, MigratedNotes::isMigrated);

  private MigratedNotes() {}

  private static boolean save(Save in, RocksTransaction tx) {
    store(in.id(), new SharedNote(List.of(in.author()), in.text()), tx);
    return true;
  }

  private static SharedNote convert(Note note) {
    return new SharedNote(List.of(note.author()), note.text());
  }

  static Optional<SharedNote> find(RocksView view, String id) {
    return view.get(SHARED_NOTES, id).or(() -> view.get(NOTES, id).map(MigratedNotes::convert));
  }

  static void store(String id, SharedNote note, RocksTransaction tx) {
    if (tx.applicationLevel() >= 2) {
      tx.put(SHARED_NOTES, id, note);
      tx.delete(NOTES, id);
    } else {
      tx.put(NOTES, id, new Note(note.authors().getFirst(), note.text()));
    }
  }

  private static boolean startMigration(String unused, RocksTransaction tx) {
    MIGRATION.schedule(tx, "", Duration.ZERO);
    return true;
  }

  static void migrate(String cursor, RocksTransaction tx) {
    var rows = tx.scan(NOTES.range().from(cursor));
    Pages.visit(rows, NOTE, (id, note) -> store(id, convert(note), tx))
        .ifPresent(next -> MIGRATION.schedule(tx, next, Duration.ofMillis(100)));
  }

  static boolean isMigrated(RocksView view, String unused) {
    return view.keys(NOTES.range()).findFirst().isEmpty();
  }
}
