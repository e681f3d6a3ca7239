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

/** Each recipe runs on real nodes and prints what its page shows. */
@Tag("slow")
class CookbookTest {
  private static final Path PAGES = Path.of("..", "..", "docs", "cookbook");

  @ParameterizedTest
  @CsvSource({
    "KeyValueStore, store",
    "Scheduler, scheduler",
    "FileTree, files",
    "MessageQueue, queue",
    "Locks, locks",
    "Ledger, ledger"
  })
  void itsPageShowsWhatItPrints(String recipe, String page) throws Exception {
    String printed = run(Class.forName(getClass().getPackageName() + "." + recipe));

    assertThat(Files.readString(PAGES.resolve(page + ".md")))
        .contains("-Drecipe=" + recipe + "\n" + printed + "```");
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

  @ParameterizedTest
  @CsvSource({"'', is none of", "transfer, lacks its argument 1", "transfer a b 1e3, is no number"})
  void aBadCommandGetsAReplyAndChangesNothing(String command, String why) {
    Ledger ledger = new Ledger();

    assertThat(ledger.execute(command, 0)).startsWith("invalid: ").contains(why);
    assertThat(ledger.json()).isEqualTo(new Ledger().json());
  }
}
