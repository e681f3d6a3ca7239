package io.bowline.raft.examples.recipes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Runs each recipe on real nodes and compares its output with the cookbook.
@Tag("slow")
class CookbookTest {
  private static final Path PAGE = Path.of("../../docs/cookbook/README.md");

  @ParameterizedTest
  @CsvSource({
    "KeyValueStore",
    "Scheduler",
    "FileTree",
    "MessageQueue",
    "Locks",
    "Ledger",
    "MetadataDemo"
  })
  void recipePrintsTheDocumentedOutput(String recipe) throws Exception {
    String printed = run(Class.forName(getClass().getPackageName() + "." + recipe));

    assertThat(Files.readString(PAGE)).contains("-Drecipe=" + recipe + "\n" + printed + "```");
  }

  private static String run(Class<?> recipe) throws ReflectiveOperationException {
    PrintStream before = System.out;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    System.setOut(new PrintStream(printed, true, UTF_8));
    try {
      recipe.getMethod("main", String[].class).invoke(null, (Object) new String[0]);
    } finally {
      System.setOut(before);
    }
    return printed.toString(UTF_8).replace(System.lineSeparator(), "\n");
  }
}
