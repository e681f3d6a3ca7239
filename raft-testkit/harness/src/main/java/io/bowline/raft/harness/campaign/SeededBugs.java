package io.bowline.raft.harness.campaign;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Parses a catalogue of seeded bugs from the `*.bugs` files in a directory. A prefix gives the
/// type of each line:
///
/// ```
/// # a comment
/// = ID title
/// breaks  the violated rule
/// checks  NAMES of the checks that may detect the bug
/// seeds   which seeds to try; before the first bug, it sets the default for the whole file
/// file    the file that the next edit changes
/// -lines to replace, which together must occur exactly once
/// +replacement lines
/// ```
public final class SeededBugs {
  private final Path file;
  private final List<SeededBug> bugs = new ArrayList<>();
  private String id = "";
  private String title = "";
  private String breaks = "";
  private List<String> checks = List.of();
  private String defaultSeeds = SeededBug.ALL_SEEDS;
  private String seeds = defaultSeeds;
  private List<SeededBug.Edit> edits = new ArrayList<>();
  private @Nullable String edited;
  private final List<String> find = new ArrayList<>();
  private final List<String> put = new ArrayList<>();

  private SeededBugs(Path file) {
    this.file = file;
  }

  /// Reads all seeded bugs in a directory.
  ///
  /// @param folder the directory of the `*.bugs` files
  /// @return the bugs, ordered by file name and then by position
  /// @throws SeededBugException if a bug is malformed or an ID is duplicated
  /// @throws IOException if the directory cannot be read
  public static List<SeededBug> read(Path folder) throws IOException {
    List<Path> files;
    try (Stream<Path> all = Files.list(folder)) {
      files = all.filter(file -> file.toString().endsWith(".bugs")).sorted().toList();
    }
    List<SeededBug> bugs = new ArrayList<>();
    for (Path file : files) {
      SeededBugs reader = new SeededBugs(file);
      int number = 0;
      for (String line : Files.readAllLines(file)) {
        reader.parseLine(line, ++number);
      }
      reader.endBug();
      bugs.addAll(reader.bugs);
    }
    Set<String> ids = new TreeSet<>();
    for (SeededBug bug : bugs) {
      if (!ids.add(bug.id())) {
        throw new SeededBugException("duplicate seeded bug ID " + bug.id() + " in " + folder);
      }
    }
    return bugs;
  }

  private void parseLine(String line, int number) {
    if (line.startsWith("-")) {
      find.add(line.substring(1));
    } else if (line.startsWith("+")) {
      put.add(line.substring(1));
    } else if (line.startsWith("= ")) {
      endBug();
      String[] words = line.substring(2).split(" ", 2);
      id = words[0];
      title = words.length > 1 ? words[1] : "";
    } else if (line.startsWith("breaks ")) {
      breaks = line.substring(7).strip();
    } else if (line.startsWith("checks ")) {
      checks = List.of(line.substring(7).strip().split(" +", -1));
    } else if (line.startsWith("seeds ")) {
      seeds = line.substring(6).strip();
      defaultSeeds = id.isEmpty() ? seeds : defaultSeeds;
    } else if (line.startsWith("file ")) {
      endEdit();
      edited = line.substring(5).strip();
    } else if (!line.isBlank() && !line.startsWith("#")) {
      throw new SeededBugException(
          file
              + ":"
              + number
              + ": '"
              + line
              + "' must start with =, breaks, checks, seeds, file, -, + or #");
    }
  }

  private void endEdit() {
    String editedFile = edited;
    if (editedFile != null) {
      if (find.isEmpty()) {
        throw new SeededBugException(
            file
                + ": "
                + id
                + " has no '-' lines for "
                + editedFile
                + ": list the source lines that the patch replaces");
      }
      edits.add(new SeededBug.Edit(editedFile, String.join("\n", find), String.join("\n", put)));
    }
    edited = null;
    find.clear();
    put.clear();
  }

  private void endBug() {
    endEdit();
    if (!id.isEmpty()) {
      if (edits.isEmpty() || breaks.isEmpty() || checks.isEmpty()) {
        throw new SeededBugException(
            file + ": " + id + " needs a 'breaks' line, a 'checks' line and at least one edit");
      }
      bugs.add(new SeededBug(id, title, breaks, checks, List.copyOf(edits), seeds));
    }
    id = "";
    breaks = "";
    checks = List.of();
    seeds = defaultSeeds;
    edits = new ArrayList<>();
  }
}
