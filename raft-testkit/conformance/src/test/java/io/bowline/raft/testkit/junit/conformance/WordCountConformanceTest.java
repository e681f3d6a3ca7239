package io.bowline.raft.testkit.junit.conformance;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class WordCountConformanceTest extends DurableStateConformance<String, Long, WordCountDatabase> {
  @Override
  protected WordCountDatabase open(Path directory) {
    return new WordCountDatabase(directory.resolve("words.db"));
  }

  @Override
  protected List<String> commands() {
    return IntStream.range(0, 30).mapToObj(i -> "word" + i / 2).toList();
  }

  @Override
  protected long fingerprint(WordCountDatabase state) {
    return state.fingerprint();
  }
}
