package io.bowline.raft.testkit.cli;

import io.bowline.raft.testkit.campaign.MutantCompiler;
import io.bowline.raft.testkit.campaign.SeededBug;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compiles a bug into a copy of its module, puts that in front of the class path of another
 * process, and has that process run default campaigns until a check sees it.
 */
final class Hunt {
  private static final double LONG_ENOUGH_SECONDS = 60;

  /** Stands for a check where a run, or its whole process, did not come to its end. */
  static final String HANGS = "HANGS";

  private final Path root;
  private final Path work;
  private final int blocks;
  private final long limitSeconds;
  private final Consumer<String> progress;

  Hunt(Path root, Path work, int blocks, long limitSeconds, Consumer<String> progress) {
    this.root = root;
    this.work = work;
    this.blocks = blocks;
    this.limitSeconds = limitSeconds;
    this.progress = progress;
  }

  HuntResult hunt(SeededBug bug) throws IOException, InterruptedException {
    Path classes = work.resolve(bug.id());
    try {
      compile(bug, classes);
      return hunt(bug.id(), HuntResult.editOf(bug), classes);
    } finally {
      delete(classes);
    }
  }

  /** Hunts what was compiled into that folder. */
  HuntResult hunt(String id, String edit, Path classes) throws IOException, InterruptedException {
    try (ChildJvm child = start(classes)) {
      return follow(id, edit, child);
    }
  }

  /** Starts the campaigns on what was compiled into that folder. */
  ChildJvm start(Path classes) throws IOException {
    List<String> main = new ArrayList<>();
    main.add(HuntProbe.class.getName());
    main.add(Long.toString(limitSeconds));
    for (int block = 1; block <= blocks; block++) {
      main.add(Long.toString(firstOf(block)));
    }
    Path here = Path.of("").toAbsolutePath();
    return ChildJvm.start(List.of(classes), here, ProcessBuilder.Redirect.INHERIT, main);
  }

  /** Shrinks what was found in the first block and draws it, in a process that has the bug. */
  void draw(SeededBug bug, HuntResult result, Path html) throws IOException, InterruptedException {
    Path classes = work.resolve(bug.id());
    try {
      compile(bug, classes);
      long seed = firstOf(1) + result.seeds().get(0) - 1;
      List<String> command = new ArrayList<>(ChildJvm.java(List.of(classes)));
      command.addAll(
          List.of(TestkitMain.class.getName(), "simulate", "--replay", Long.toString(seed)));
      command.addAll(List.of("--shrink", "--html", html.toString()));
      new ProcessBuilder(command).inheritIO().start().waitFor();
    } finally {
      delete(classes);
    }
  }

  private void compile(SeededBug bug, Path classes) throws IOException {
    try (MutantCompiler compiler = new MutantCompiler(ChildJvm.classPath())) {
      String says = compiler.compileModule(bug, root, classes);
      if (!says.isEmpty()) {
        throw new IllegalStateException(bug.id() + " does not compile: " + says);
      }
    }
  }

  /**
   * Five blocks that share no seed, the same in each hunt, so that a table can be measured again.
   */
  static long firstOf(int block) {
    return (long) block << 32;
  }

  /** Has a process with sleeping mutants, see {@link MutantProbe}. */
  ChildJvm startAsleep(Path classes) throws IOException {
    List<String> main = List.of(MutantProbe.class.getName(), Long.toString(limitSeconds));
    Path here = Path.of("").toAbsolutePath();
    return ChildJvm.start(List.of(classes), here, ProcessBuilder.Redirect.INHERIT, main);
  }

  /** What a process says of the mutant or bug that it hunts. */
  HuntResult follow(String id, String edit, ChildJvm child) throws InterruptedException {
    String check = "";
    String message = "";
    List<Long> seeds = new ArrayList<>();
    List<Double> seconds = new ArrayList<>();
    long runs = 0;
    double worked = 0;
    while (seeds.size() < blocks) {
      List<String> words = child.words();
      if (words == null || words.isEmpty()) {
        check = check.isEmpty() ? HANGS : check;
        message = words == null ? "a run does not end" : "the process ended";
        seeds.add(runs + 1);
        seconds.add(worked);
        break;
      }
      runs = Long.parseLong(words.get(1));
      worked = Double.parseDouble(words.get(2));
      if (words.get(0).equals(HuntProbe.ALIVE)) {
        progress.accept(id + " block " + (seeds.size() + 1) + ": " + runs + " seeds");
        continue;
      }
      seeds.add(runs);
      seconds.add(worked);
      if (words.get(0).equals(HuntProbe.FOUND) && check.isEmpty()) {
        check = words.get(3);
        message = words.get(4);
      }
      boolean nothing = words.get(0).equals(HuntProbe.NOTHING);
      if (seeds.size() == 1 && (nothing || seconds.get(0) > LONG_ENOUGH_SECONDS)) {
        break;
      }
      runs = 0;
      worked = 0;
    }
    boolean slow = seeds.size() < blocks || blocks == 1;
    return new HuntResult(id, edit, check, seeds, seconds, slow, message);
  }

  static void delete(Path directory) throws IOException {
    if (Files.exists(directory)) {
      try (Stream<Path> all = Files.walk(directory)) {
        all.sorted(Comparator.reverseOrder()).forEach(Hunt::deleteOne);
      }
    }
  }

  private static void deleteOne(Path path) {
    try {
      Files.delete(path);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** What is in the way of a hunt in that directory; null if nothing is. */
  static @Nullable String problem(Path root) {
    Path sources = root.resolve("raft-core/src/main/java");
    return Files.isDirectory(sources)
        ? null
        : "--root=" + root + " has no raft-core/src/main/java: name the root of a checkout";
  }
}
