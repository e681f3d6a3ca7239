package io.bowline.raft.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Checks that the README shows the whole example class, apart from its imports. */
class ReadmeTest {
  private static final Path README = Path.of("..", "..", "README.md");
  private static final Path SOURCES =
      Path.of("src", "main", "java", "io", "bowline", "raft", "examples", "counter");

  @Test
  void readmeShowsTheEmbeddingAsItIsCompiled() throws IOException {
    String source = Files.readString(SOURCES.resolve("GuestBook.java"));

    assertThat(Files.readString(README))
        .contains("```java\n" + source.substring(source.indexOf("/**")) + "```");
  }
}
