package io.bowline.raft.examples.recipes;

import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;

/// The first version of the service that [IndexedNotes] and [MigratedNotes] change.
final class Notes {
  record Note(String author, String text) {}

  record Save(String id, String author, String text) {}

  static final Codec<Note> NOTE = JacksonCodec.stable(Note.class);
  static final Table<String, Note> NOTES = Table.of("notes", KeyCodec.utf8(), NOTE);
  static final CommandType<Save, Boolean> SAVE =
      CommandType.of("save", JacksonCodec.stable(Save.class), Codec.bool());

  static final RocksService SERVICE = RocksService.of(NOTES).command(SAVE, Notes::save);

  private Notes() {}

  static boolean save(Save in, RocksTransaction tx) {
    tx.put(NOTES, in.id(), new Note(in.author(), in.text()));
    return true;
  }
}
