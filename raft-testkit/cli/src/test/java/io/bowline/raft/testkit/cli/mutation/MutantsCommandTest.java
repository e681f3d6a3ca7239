package io.bowline.raft.testkit.cli.mutation;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.cli.CommandOutput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class MutantsCommandTest {
  @TempDir Path temp;

  /** Creates a minimal checkout that contains only {@code EntryId}. */
  private Path root() throws IOException {
    Path real = Path.of("..", "..", "raft-core", "src", "main", "java", "io", "bowline", "raft");
    Path folder = temp.resolve("raft-core/src/main/java/io/bowline/raft/model");
    Files.createDirectories(folder);
    String text = Files.readString(real.resolve("model/EntryId.java"));
    Files.writeString(folder.resolve("EntryId.java"), text);
    return temp;
  }

  /** Runs a short mutation test. The given option and value pairs override the defaults. */
  private CommandOutput mutants(String... given) throws IOException {
    Map<String, String> options = new LinkedHashMap<>();
    options.put("--root", root().toString());
    options.put("--packages", "model");
    options.put("--tests", "none");
    options.put("--limit", "1");
    options.put("--seed", "1");
    options.put("--results", temp.resolve("r.tsv").toString());
    for (int i = 0; i < given.length; i += 2) {
      options.put(given[i], given[i + 1]);
    }
    List<String> args = new ArrayList<>(List.of("mutants"));
    options.forEach((name, value) -> args.addAll(List.of(name, value)));
    return CommandOutput.of(args.toArray(new String[0]));
  }

  @Test
  void reusesSavedResults() throws IOException {
    CommandOutput first = mutants("--sample", "2");
    List<String> two = Files.readAllLines(temp.resolve("r.tsv"));
    CommandOutput same = mutants("--sample", "2");
    List<String> still = Files.readAllLines(temp.resolve("r.tsv"));
    mutants("--sample", "3");
    List<String> three = Files.readAllLines(temp.resolve("r.tsv"));

    assertThat(first.out()).as(first.err()).contains("| all | 2 |");
    assertThat(same.out()).isEqualTo(first.out());
    assertThat(still).isEqualTo(two);
    assertThat(three).hasSizeGreaterThan(two.size()).containsAll(two);
    assertThat(temp.resolve("mutated")).doesNotExist();
  }

  /** Every mutant in the sample is declared equivalent, so none is run. */
  @Test
  void skipsEquivalentMutants() throws IOException {
    Path folder = root().resolve("raft-core/src/main/java/io/bowline/raft/model");
    StringBuilder judged = new StringBuilder("# why\n");
    for (Mutant mutant : MutantSample.all(temp, List.of(folder))) {
      judged.append(EquivalentMutants.text(mutant)).append("\nbecause it is a test\n\n");
    }
    Files.writeString(temp.resolve("same"), judged + "in A.gone\n-a\n+b\nbecause it was\n");

    CommandOutput output = mutants("--sample", "3", "--equivalent", "same");

    assertThat(output.exit()).as(output.out() + output.err()).isZero();
    assertThat(output.out())
        .contains("| all | 3 | 0 | 0 | 3 | 0 |", "no longer in the code", "A.gone");
    assertThat(temp.resolve("r.tsv")).doesNotExist();
  }

  @Test
  void usageErrorsStateTheOptionItsValueAndHowToFixIt() throws IOException {
    Files.writeString(temp.resolve("broken"), "no result\n");

    assertThat(mutants("--sample", "0").err()).contains("--sample, --limit and --workers");
    assertThat(mutants("--packages", "none").err()).contains("--packages=none: there is no folder");
    assertThat(mutants("--tests", "none/here").err()).contains("--tests=", "use none");
    assertThat(mutants("--equivalent", "broken").err())
        .contains("broken:1: 'no result' is not a valid line");
    CommandOutput results = mutants("--results", temp.resolve("broken").toString());
    assertThat(results.err()).contains("name another file");
    assertThat(results.exit()).isEqualTo(2);
  }

  @Test
  void mutatesSubpackages() throws IOException {
    List<Mutant> all = MutantSample.all(root(), List.of(temp.resolve("raft-core/src/main/java")));

    assertThat(all).isNotEmpty().allMatch(mutant -> mutant.packageName().equals("model"));
  }
}
