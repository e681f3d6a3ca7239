package io.bowline.raft.examples.recipes;

import static io.bowline.raft.examples.recipes.Notes.NOTE;
import static io.bowline.raft.examples.recipes.Notes.NOTES;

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

/// A second version of [Notes], which adds an index (docs/guide/migrations.md).
final class IndexedNotes {
  record Authored(String author, String id) {}

  static final Table<Authored, String> BY_AUTHOR =
      Table.of(
          "by-author",
          KeyCodec.pair(
              Authored::new, Authored::author, KeyCodec.utf8(), Authored::id, KeyCodec.utf8()),
          Codec.utf8());
  static final Table<String, String> FILLED = Table.of("filled", KeyCodec.utf8(), Codec.utf8());
  static final TimerTable<String> FILL = TimerTable.of("fill", KeyCodec.utf8());

  static final CommandType<String, Boolean> START_FILL =
      CommandType.of("start-fill", Codec.utf8(), Codec.bool()).since(2);
  static final QueryType<String, Long> COUNT = QueryType.of("count", Codec.utf8(), Codec.int64());

  static final RocksService SERVICE =
      RocksService.of(NOTES, BY_AUTHOR, FILLED)
          .command(Notes.SAVE, IndexedNotes::save)
          .command(START_FILL, IndexedNotes::startFill)
          .timers(FILL, IndexedNotes::fill)
          .scan(COUNT, IndexedNotes::count);

  private IndexedNotes() {}

  private static boolean save(Save in, RocksTransaction tx) {
    if (tx.applicationLevel() >= 2) {
      tx.get(NOTES, in.id()).ifPresent(old -> tx.delete(BY_AUTHOR, keyOf(in.id(), old)));
      tx.put(BY_AUTHOR, new Authored(in.author(), in.id()), "");
    }
    return Notes.save(in, tx);
  }

  private static Authored keyOf(String id, Note note) {
    return new Authored(note.author(), id);
  }

  static boolean startFill(String unused, RocksTransaction tx) {
    FILL.schedule(tx, "", Duration.ZERO);
    return true;
  }

  static void fill(String cursor, RocksTransaction tx) {
    var rows = tx.scan(NOTES.range().from(cursor));
    Pages.visit(rows, NOTE, (id, note) -> tx.put(BY_AUTHOR, keyOf(id, note), ""))
        .ifPresentOrElse(
            next -> FILL.schedule(tx, next, Duration.ofMillis(100)),
            () -> tx.put(FILLED, "by-author", ""));
  }

  static long count(RocksView view, String author) {
    return view.get(FILLED, "by-author").isPresent()
        ? view.scan(BY_AUTHOR.range().withFirst(author)).count()
        : view.scan(NOTES).filter(row -> row.getValue().author().equals(author)).count();
  }
}
