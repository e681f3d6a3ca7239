package io.bowline.raft.harness.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class HuntCommandTest {
  private static final String ROOT = Path.of("..", "..").toString();

  @TempDir Path temp;

  /// Uses a quickly detected bug, in which a node votes for every candidate. The second run reuses
  /// the saved result.
  @Test
  @Tag("long")
  void detectsBugAndReusesSavedResult() throws IOException {
    Path results = temp.resolve("hunt.tsv");

    CommandOutput first = hunt(results);
    List<String> kept = Files.readAllLines(results);
    CommandOutput second = hunt(results);

    assertThat(first.exit()).as(first.out() + first.err()).isZero();
    assertThat(first.out()).contains("| E8 |", "1 of 1 found");
    assertThat(kept).hasSize(1);
    assertThat(second.out()).isEqualTo(first.out());
    assertThat(Files.readAllLines(results)).isEqualTo(kept);
    assertThat(temp.resolve("hunted/E8")).doesNotExist();
  }

  private static CommandOutput hunt(Path results) {
    return CommandOutput.of(
        "hunt", "--root", ROOT, "--only", "E8", "--results", results.toString());
  }

  /// Z1 is swapped into the worker, and must be gone when the harmless Z2 runs. Z3 adds a field, so
  /// it needs a JVM of its own.
  @Test
  @Tag("long")
  void detectsEachBugOnItsOwnAndContinuesAMissWithAHigherLimit() throws IOException {
    Path results = temp.resolve("r.tsv");
    writeCatalogue(
        """
        seeds main
        = Z1 a vote throws
        breaks nothing
        checks NONE
        file raft-core/protocol/src/main/java/io/bowline/raft/core/TermState.java
        -return votedFor == null || votedFor.equals(candidate);
        +throw new IllegalStateException("Z1");
        = Z2 nothing is wrong
        breaks nothing
        checks NONE
        file raft-core/protocol/src/main/java/io/bowline/raft/model/EntryId.java
        -term > other.term ||
        +other.term < term ||
        = Z3 a vote throws, with a new field
        breaks nothing
        checks NONE
        file raft-core/protocol/src/main/java/io/bowline/raft/core/TermState.java
        -return votedFor == null || votedFor.equals(candidate);
        +throw new IllegalStateException(name); } String name = "Z3"; {
        """);

    CommandOutput output = huntCatalogue("--limit=1");
    BugDetectionResult before = BugDetectionResult.parse(Files.readAllLines(results).get(1));
    long higher = (long) before.medianSeconds() + 1;
    huntCatalogue("--limit=" + higher, "--only=Z2");
    BugDetectionResult after = BugDetectionResult.parse(Files.readAllLines(results).get(1));

    assertThat(output.exit()).isEqualTo(1);
    assertThat(output.out()).contains("| Z2 | nothing is wrong | nobody | not in ", "2 of 3 found");
    assertThat(after.medianSeeds()).isGreaterThan(before.medianSeeds());
  }

  private void writeCatalogue(String text) throws IOException {
    Files.writeString(Files.createDirectories(temp.resolve("bugs")).resolve("z.bugs"), text);
  }

  private CommandOutput huntCatalogue(String... options) {
    List<String> args =
        new ArrayList<>(List.of("hunt", "--root=" + ROOT, "--blocks=1", "--workers=1"));
    args.add("--catalogue=" + temp.resolve("bugs").toAbsolutePath());
    args.add("--results=" + temp.resolve("r.tsv"));
    args.addAll(List.of(options));
    return CommandOutput.of(args.toArray(new String[0]));
  }

  @Test
  void outdatedPatchIsAUsageError() throws IOException {
    writeCatalogue("= Z1\nbreaks x\nchecks A\nfile pom.xml\n-no such text\n");

    CommandOutput output = huntCatalogue();

    assertThat(output.exit()).isEqualTo(2);
    assertThat(output.err()).contains("Z1: the text to replace does not occur");
  }

  @Test
  void unknownSeedFilterIsAUsageError() throws IOException {
    writeCatalogue("= Z1\nbreaks x\nchecks A\nseeds some\nfile m/A.java\n-a\n");

    CommandOutput output = huntCatalogue();

    assertThat(output.exit()).isEqualTo(2);
    assertThat(output.err()).contains("Z1: 'seeds some' is invalid; choose from [all, main");
  }

  @Test
  void usageErrorsStateTheOptionItsValueAndHowToFixIt() throws IOException {
    Path broken = temp.resolve("broken.tsv");
    Files.writeString(broken, "no result\n");

    assertUsageError(
        "--root=" + temp + " has no raft-core/runtime/src/main/java", "--root", temp.toString());
    assertUsageError("--only=E999: there is no such bug", "--root", ROOT, "--only", "E999");
    assertUsageError("--catalogue=none: there is no folder", "--root", ROOT, "--catalogue", "none");
    assertUsageError("name another file", "--root", ROOT, "--results", broken.toString());
    assertUsageError("select it with --only=ID", "--root", ROOT, "--html", "a.html");
  }

  private static void assertUsageError(String expected, String... args) {
    String[] all = new String[args.length + 1];
    all[0] = "hunt";
    System.arraycopy(args, 0, all, 1, args.length);
    CommandOutput output = CommandOutput.of(all);

    assertThat(output.exit()).as(expected).isEqualTo(2);
    assertThat(output.err()).contains(expected);
  }
}
