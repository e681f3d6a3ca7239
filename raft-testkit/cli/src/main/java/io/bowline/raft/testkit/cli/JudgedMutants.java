package io.bowline.raft.testkit.cli;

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
 * Mutants that change nothing that anybody could demand, each with the reason. They are named by
 * the text of their edit, which holds while code moves. A line begins with what it is:
 *
 * <pre>
 * # a comment
 * file    the file that it edits
 * in      Type.method
 * -what stands there
 * +what the mutant has instead
 * because why that is equivalent
 * </pre>
 */
final class JudgedMutants {
  private final Map<String, String> reasons = new LinkedHashMap<>();
  private String file = "";
  private String place = "";
  private final List<String> before = new ArrayList<>();
  private final List<String> after = new ArrayList<>();

  private JudgedMutants() {}

  /** Reads the file; there are none if it does not exist. */
  static JudgedMutants read(Path from) throws IOException {
    JudgedMutants judged = new JudgedMutants();
    if (Files.exists(from)) {
      int number = 0;
      for (String line : Files.readAllLines(from)) {
        judged.line(line, from + ":" + ++number);
      }
    }
    return judged;
  }

  private void line(String line, String where) {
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
      throw new IllegalArgumentException(where + ": '" + line + "' is no line of a judged mutant");
    }
  }

  /** Why it is equivalent; null if nobody has said so. */
  @Nullable String reason(Mutant mutant) {
    return reasons.get(text(mutant));
  }

  /** Of the files that were looked at: those that are no mutants any more, for the code changed. */
  List<String> gone(List<Mutant> all) {
    Set<String> files = new HashSet<>();
    Set<String> left = new LinkedHashSet<>(reasons.keySet());
    for (Mutant mutant : all) {
      files.add(mutant.file());
      left.remove(text(mutant));
    }
    left.removeIf(text -> !files.contains(text.lines().findFirst().orElse("").substring(8)));
    return List.copyOf(left);
  }

  /** As it stands in the file, but for the reason. */
  static String text(Mutant mutant) {
    return text(mutant.file(), mutant.place(), mutant.before(), mutant.after());
  }

  private static String text(String file, String place, String before, String after) {
    String old = "-" + before.replace("\n", "\n-");
    String put = "+" + after.replace("\n", "\n+");
    return "file    " + file + "\nin      " + place + "\n" + old + "\n" + put;
  }
}
