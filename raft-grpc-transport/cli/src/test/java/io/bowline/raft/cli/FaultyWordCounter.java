package io.bowline.raft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// A state machine that counts words and supports injected faults.
final class FaultyWordCounter implements StateMachine<String, Long>, Snapshottable {
  private final Predicate<String> hasFault;
  private Map<String, Long> counts = new TreeMap<>();

  FaultyWordCounter(Predicate<String> hasFault) {
    this.hasFault = hasFault;
  }

  @Override
  public void apply(CommittedBatch<String, Long> batch) {
    while (batch.next()) {
      if (batch.command().equals("halt")) {
        throw new IllegalStateException("injected failure");
      }
      batch.reply(counts.merge(batch.command(), hasFault.test("miscounts") ? 2L : 1L, Long::sum));
    }
  }

  @Override
  public Long query(String word) {
    return counts.getOrDefault(word, 0L);
  }

  @Override
  public StateSnapshot snapshot() {
    Map<String, Long> copy = new TreeMap<>(counts);
    return StateSnapshot.isolated(out -> {
      await().forever().until(() -> !hasFault.test("snapshot-stalls"));
      if (hasFault.test("snapshot-throws")) {
        throw new IOException("the store is closed");
      }
      for (Map.Entry<String, Long> count : copy.entrySet()) {
        out.write((count + "\n").getBytes(UTF_8));
      }
    });
  }

  @Override
  public void restore(InputStream state) throws IOException {
    counts =
        new String(state.readAllBytes(), UTF_8)
            .lines()
            .map(line -> line.split("=", 2))
            .collect(Collectors.toMap(pair -> pair[0], pair -> Long.valueOf(pair[1])));
  }

  /// Returns a view of this state machine without snapshot support.
  StateMachine<String, Long> withoutSnapshots() {
    return new StateMachine<>() {
      @Override
      public void apply(CommittedBatch<String, Long> batch) {
        FaultyWordCounter.this.apply(batch);
      }

      @Override
      public Long query(String word) {
        return FaultyWordCounter.this.query(word);
      }
    };
  }
}
