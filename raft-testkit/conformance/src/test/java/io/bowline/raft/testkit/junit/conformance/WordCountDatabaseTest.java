package io.bowline.raft.testkit.junit.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.DurableState;
import io.bowline.raft.model.StateRecord;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that the guide's database example meets the contract of [DurableState].
class WordCountDatabaseTest {
  @TempDir private Path root;

  /// Commands with one library record. Decoding the command "fail" throws.
  private static final class Batch implements CommittedBatch<String, Long> {
    private final String[] words;
    private int position = -1;

    Batch(String... words) {
      this.words = words;
    }

    @Override
    public boolean next() {
      return ++position < words.length;
    }

    @Override
    public long index() {
      return position + 1L;
    }

    @Override
    public long timeNanos() {
      return 0;
    }

    @Override
    public String command() {
      if (words[position].equals("fail")) {
        throw new IllegalStateException("cannot decode");
      }
      return words[position];
    }

    @Override
    public void reply(Long reply) {}

    @Override
    public List<StateRecord> records() {
      return List.of(StateRecord.put(new byte[] {0}, new byte[] {(byte) words.length}));
    }
  }

  @Test
  void failedBatchLeavesNothingHoweverLargeItIs() {
    try (WordCountDatabase database = new WordCountDatabase(root.resolve("db"))) {
      database.apply(new Batch("a"));
      Batch failing = new Batch("a", "x".repeat(12 << 20), "b", "fail");
      assertThatThrownBy(() -> database.apply(failing)).hasMessage("cannot decode");
    }

    try (WordCountDatabase database = new WordCountDatabase(root.resolve("db"))) {
      assertThat(database.query("a")).isOne();
      assertThat(database.stored())
          .singleElement()
          .satisfies(record -> assertThat(record.value()).containsExactly(1));
    }
  }
}
