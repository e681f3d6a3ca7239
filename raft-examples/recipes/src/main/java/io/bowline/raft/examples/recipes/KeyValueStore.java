package io.bowline.raft.examples.recipes;

import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import java.util.Objects;

/// A key-value store with compare-and-set and watches (docs/cookbook/README.md).
class KeyValueStore {
  /// Writes the text, or deletes the key if it is empty, provided that the key has the revision.
  record Cas(String key, long revision, String text) {
    Cas {
      Recipes.requireNames(key);
      Objects.requireNonNull(text, "text");
    }
  }

  /// Whether the command took effect, and the key's revision after it.
  record Result(boolean swapped, long revision) {}

  record Since(String key, long revision) {}

  /// A text and the revision at which it was written. An absent key has revision 0.
  record Value(long revision, String text) {}

  static final Value ABSENT = new Value(0, "");

  static final CommandType<Cas, Result> CAS = Recipes.command("cas", Cas.class, Result.class);

  /// A watch waits until the key has another revision than the caller saw.
  static final QueryType<Since, Value> GET =
      Recipes.query("get", Since.class, Value.class)
          .waitingOn(Since::key, (since, value) -> value.revision() != since.revision());

  private static final Table<String, Value> VALUES = Recipes.table("values", Value.class);

  RocksService service() {
    return RocksService.of(VALUES, Recipes.COUNTERS)
        .applicationLevel(Recipes.SKIP_LEVEL)
        .command(CAS, this::compareAndSet)
        .lookup(GET, (view, since) -> view.get(VALUES, since.key()).orElse(ABSENT));
  }

  private Result compareAndSet(Cas in, RocksTransaction tx) {
    long current = tx.get(VALUES, in.key()).orElse(ABSENT).revision();
    if (!matches(in.revision(), current)) {
      return new Result(false, current);
    }
    tx.signal(in.key());
    if (in.text().isEmpty()) {
      tx.delete(VALUES, in.key());
      return new Result(true, 0);
    }
    long revision = Recipes.nextUnique(tx, "revision");
    tx.put(VALUES, in.key(), new Value(revision, in.text()));
    return new Result(true, revision);
  }

  /// Compares revisions, because a value can change and change back.
  boolean matches(long expected, long current) {
    return expected == current;
  }

  public static void main(String[] args) {
    try (RecipeDemo store = new RecipeDemo(new KeyValueStore().service())) {
      store.write(CAS, new Cas("colour", 0, "red"));
      store.write(CAS, new Cas("colour", 1, "green"));
      store.await(GET, new Since("colour", 1));
      store.write(CAS, new Cas("colour", 1, "blue"));
    }
  }
}
