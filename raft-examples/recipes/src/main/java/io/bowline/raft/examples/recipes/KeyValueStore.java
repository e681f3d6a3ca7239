package io.bowline.raft.examples.recipes;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** A key-value store with compare-and-set and watches (docs/cookbook/README.md). */
class KeyValueStore extends TextMachine<KeyValueStore.State> {
  static final int CHANGES_KEPT = 100;

  /** A value and the revision at which it was written. */
  record Value(long revision, String text) {}

  static final class State {
    long revision;
    final TreeMap<String, Value> values = new TreeMap<>();
    final TreeMap<Long, String> changes = new TreeMap<>();
  }

  KeyValueStore() {
    super(State.class, new State());
  }

  @Override
  String execute(TextRequest command, long nowMillis) throws TextRequest.InvalidRequestException {
    return switch (command.verb()) {
      case "put" -> put(command.argument(1), command.argument(2));
      case "cas" -> compareAndSet(command.argument(1), command.number(2), command.argument(3));
      case "delete" -> delete(command.argument(1));
      default -> throw command.unknown("put KEY VALUE, cas KEY REVISION VALUE, delete KEY");
    };
  }

  private String put(String key, String text) {
    long revision = recordChange(key + "=" + text);
    state.values.put(key, new Value(revision, text));
    return "ok " + revision;
  }

  /**
   * Sets the key only if it was last written at revision {@code expected}, where 0 means that the
   * key must be absent. Comparing values instead would miss a value that changed and changed back.
   */
  String compareAndSet(String key, long expected, String text) {
    Value value = state.values.get(key);
    long revision = value == null ? 0 : value.revision();
    return revision == expected ? put(key, text) : "conflict " + revision;
  }

  private String delete(String key) {
    return state.values.remove(key) == null ? "absent" : "ok " + recordChange(key + " deleted");
  }

  private long recordChange(String what) {
    state.changes.put(++state.revision, what);
    state.changes.remove(state.revision - CHANGES_KEPT);
    return state.revision;
  }

  @Override
  String answer(TextRequest query) throws TextRequest.InvalidRequestException {
    return switch (query.verb()) {
      case "get" -> {
        Value value = state.values.get(query.argument(1));
        yield value == null ? "absent" : value.revision() + " " + value.text();
      }
      case "changes" -> changesAfter(query.number(1));
      default -> throw query.unknown("get KEY, changes REVISION");
    };
  }

  /**
   * Returns the changes after a revision. If some were discarded, the reply says so, and the
   * watcher must reread the state.
   */
  private String changesAfter(long revision) {
    return revision < state.revision - CHANGES_KEPT
        ? "forgotten " + state.revision
        : state.changes.tailMap(revision, false).toString();
  }

  /**
   * Returns a future that completes once there are changes after the given revision. It sends a
   * read that waits until the next log entry is applied, and repeats the read if that entry changed
   * nothing. The state machine therefore needs no callbacks to notify watchers.
   */
  static CompletableFuture<Outcome<String>> watch(
      RaftClient<String, String> client, long revision, Outcome.Committed<String> seen) {
    ReadMode next = new ReadMode.AtLeast(seen.founding(), seen.index() + 1);
    return client
        .query("changes " + revision, next)
        .thenCompose(
            outcome ->
                outcome instanceof Outcome.Committed<String> read && read.reply().equals("{}")
                    ? watch(client, revision, read)
                    : CompletableFuture.completedFuture(outcome));
  }

  public static void main(String[] args) throws Exception {
    try (LocalGroup store = new LocalGroup(KeyValueStore::new)) {
      Outcome.Committed<String> seen = store.write("cas colour 0 red");

      var watch = watch(store.client, 1, seen);
      store.write("cas colour 1 green");
      store.show("changes 1", watch);

      store.write("cas colour 1 blue");
      store.read("get colour");
    }
  }
}
