package io.bowline.raft.compatibility;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.QueryType;
import java.io.IOException;
import java.io.InputStream;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// The service of [MixedClusterTest]. Its commands, replies and snapshots are JSON with sets and
/// maps, and `apply` does not depend on their order.
///
/// Synchronized, because the test inspects the state from another thread.
final class JsonCounters
    implements QueryableStateMachine<JsonCounters.Increment, JsonCounters.Reply>, Snapshottable {
  /// Increments the counter `key`, toggles the tags and adds the amounts to their totals.
  record Increment(String key, Set<String> tags, Map<String, Long> amounts) {
    static Increment numbered(String key, long number) {
      return new Increment(
          key,
          Set.of("z" + number % 17, "a" + number % 5),
          Map.of("z" + number % 13, number, "a" + number % 7, 1L << 33));
    }
  }

  record Reply(long count, Map<String, Long> totals) {}

  record State(Map<String, Long> counts, Set<String> tags, Map<String, Long> totals) {
    State copy() {
      return new State(
          new LinkedHashMap<>(counts), new LinkedHashSet<>(tags), new LinkedHashMap<>(totals));
    }
  }

  /// Returns the count of this build's client. A watch waits for the requested count.
  static final QueryType<Long, Long> REACHES =
      QueryType.of("count", Codec.int64(), Codec.int64())
          .waitingOn(_ -> "", (wanted, count) -> count >= wanted);

  private State state = new State(Map.of(), Set.of(), Map.of()).copy();
  private int restores;

  @Override
  public synchronized void apply(CommittedBatch<Increment, Reply> batch) {
    while (batch.next()) {
      Increment increment = batch.command();
      state.counts().merge(increment.key(), 1L, Long::sum);
      for (String tag : increment.tags()) {
        if (!state.tags().remove(tag)) {
          state.tags().add(tag);
        }
      }
      increment.amounts().forEach((name, amount) -> state.totals().merge(name, amount, Long::sum));
      batch.reply(query(increment));
    }
    batch.signal("");
  }

  @Override
  public List<QueryType.Handler<?, ?>> queryHandlers() {
    return List.of(REACHES.handledBy(_ -> count("CURRENT")));
  }

  @Override
  public synchronized Reply query(Increment increment) {
    return new Reply(count(increment.key()), new TreeMap<>(state.totals()));
  }

  @Override
  public synchronized StateSnapshot snapshot() {
    return JacksonCodec.of(State.class).snapshotOf(state.copy());
  }

  @Override
  public synchronized void restore(InputStream json) throws IOException {
    state = JacksonCodec.of(State.class).read(json);
    restores++;
  }

  synchronized long count(String key) {
    return state.counts().getOrDefault(key, 0L);
  }

  synchronized int restores() {
    return restores;
  }

  /// Returns the state as text that does not depend on the order of its sets and maps.
  synchronized String describe() {
    return new State(
            new TreeMap<>(state.counts()),
            new TreeSet<>(state.tags()),
            new TreeMap<>(state.totals()))
        .toString();
  }
}
