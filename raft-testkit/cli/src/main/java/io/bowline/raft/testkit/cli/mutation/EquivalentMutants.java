package io.bowline.raft.testkit.cli.mutation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The mutants that are declared equivalent to the original code, each with a reason. A mutant is
 * identified by the text of its edit, so entries stay valid when code moves. File format:
 *
 * <pre>
 * # a comment
 * file    path of the source file
 * in      Type.method
 * -original line
 * +mutated line
 * because why the two are equivalent
 * </pre>
 */
final class EquivalentMutants {
  private final Map<String, String> reasons = new LinkedHashMap<>();
  private String file = "";
  private String place = "";
  private final List<String> before = new ArrayList<>();
  private final List<String> after = new ArrayList<>();

  private EquivalentMutants() {}

  /** Reads the file. A missing file counts as empty. */
  static EquivalentMutants read(Path from) throws IOException {
    EquivalentMutants judged = new EquivalentMutants();
    if (Files.exists(from)) {
      int number = 0;
      for (String line : Files.readAllLines(from)) {
        judged.parseLine(line, from + ":" + ++number);
      }
    }
    return judged;
  }

  private void parseLine(String line, String where) {
    if (line.startsWith("-")) {
      before.add(line.substring(1).strip());
    } else if (line.startsWith("+")) {
      after.add(line.substring(1).strip());
    } else if (line.startsWith("file ")) {
      file = line.substring(5).strip();
    } else if (line.startsWith("in ")) {
      place = line.substring(3).strip();
    } else if (line.startsWith("because ")) {
      reasons.put(
          text(file, place, String.join("\n", before), String.join("\n", after)),
          line.substring(8).strip());
      before.clear();
      after.clear();
    } else if (!line.isBlank() && !line.startsWith("#")) {
      throw new IllegalArgumentException(
          where + ": '" + line + "' is not a valid line in an equivalent-mutants file");
    }
  }

  /** Returns why the mutant is equivalent, or null if it is not listed. */
  @Nullable String reason(Mutant mutant) {
    return reasons.get(text(mutant));
  }

  /**
   * Returns the entries of the equivalent-mutants file that match none of the mutants in {@code
   * all}. Entries for source files that do not occur in {@code all} are ignored.
   */
  List<String> staleEntries(List<Mutant> all) {
    Set<String> files = new HashSet<>();
    Set<String> left = new LinkedHashSet<>(reasons.keySet());
    for (Mutant mutant : all) {
      files.add(mutant.file());
      left.remove(text(mutant));
    }
    left.removeIf(text -> !files.contains(text.lines().findFirst().orElse("").substring(8)));
    return List.copyOf(left);
  }

  /**
   * Formats the mutant as an entry of the equivalent-mutants file, without the {@code because}
   * line.
   */
  static String text(Mutant mutant) {
    return text(mutant.file(), mutant.place(), mutant.before(), mutant.after());
  }

  private static String text(String file, String place, String before, String after) {
    String old = "-" + before.replace("\n", "\n-");
    String put = "+" + after.replace("\n", "\n+");
    return "file    " + file + "\nin      " + place + "\n" + old + "\n" + put;
  }
}
