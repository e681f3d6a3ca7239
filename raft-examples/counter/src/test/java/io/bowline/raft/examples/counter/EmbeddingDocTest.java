package io.bowline.raft.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checks that the manual shows the tutorial's files exactly as this module builds them.
class EmbeddingDocTest {
  private static final Path ROOT = Path.of("../..");
  private static final Path SOURCES = Path.of("src/test/java/com/example/visits");

  @ParameterizedTest
  @CsvSource({
    "docs/getting-started.md, Visits",
    "docs/getting-started.md, Server",
    "docs/getting-started.md, Client",
    "docs/getting-started.md, VisitsSimTest"
  })
  void pageQuotesTheWholeFile(String page, String className) throws IOException {
    String source = Files.readString(SOURCES.resolve(className + ".java"));

    assertThat(Files.readString(ROOT.resolve(page))).contains("```java\n" + source + "```");
  }
}
