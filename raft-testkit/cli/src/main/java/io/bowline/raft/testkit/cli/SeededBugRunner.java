package io.bowline.raft.testkit.cli;

import io.bowline.raft.testkit.campaign.MutantCompiler;
import io.bowline.raft.testkit.campaign.SeededBug;
import io.bowline.raft.testkit.cli.mutation.MutantSimulationProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Measures how quickly the simulator detects a deliberately injected bug. Compiles the bug into a
 * copy of its module, then runs random simulations on that copy in a child JVM until a check fails.
 */
public final class SeededBugRunner {
  private static final double SLOW_BLOCK_SECONDS = 60;

  /** Reported in place of a check name when a run hangs or the child JVM exits early. */
  public static final String HANGS = "HANGS";

  /**
   * Matches source text that declares a member or a constant. If a bug's patch edits such text, the
   * whole module is recompiled, because other classes may depend on the declaration. Otherwise only
   * the patched files are recompiled.
   */
  private static final Pattern DECLARATION = Pattern.compile("(?m)^  \\w|static final");

  private final Path root;
  private final Path workDirectory;
  private final int blocks;
  private final long limitSeconds;
  private final Consumer<String> progress;

  public SeededBugRunner(
      Path root, Path workDirectory, int blocks, long limitSeconds, Consumer<String> progress) {
    this.root = root;
    this.workDirectory = workDirectory;
    this.blocks = blocks;
    this.limitSeconds = limitSeconds;
    this.progress = progress;
  }

  public BugDetectionResult hunt(SeededBug bug) throws IOException, InterruptedException {
    Path classes = workDirectory.resolve(bug.id());
    try {
      compile(bug, classes);
      return hunt(bug.id(), BugDetectionResult.patchChecksum(bug), classes);
    } finally {
      delete(classes);
    }
  }

  /**
   * Runs simulations on compiled classes that contain a bug, and returns whether and how quickly it
   * was detected.
   */
  public BugDetectionResult hunt(String id, String edit, Path classes)
      throws IOException, InterruptedException {
    try (ChildJvm child = start(classes)) {
      return collectResult(id, edit, child);
    }
  }

  /**
   * Starts a child JVM that runs simulations with {@code classes} in place of the original classes.
   */
  public ChildJvm start(Path classes) throws IOException {
    List<String> main = new ArrayList<>();
    main.add(SeededBugSimulationProcess.class.getName());
    main.add(Long.toString(limitSeconds));
    for (int block = 1; block <= blocks; block++) {
      main.add(Long.toString(firstSeedOf(block)));
    }
    Path here = Path.of("").toAbsolutePath();
    return ChildJvm.start(List.of(classes), here, ProcessBuilder.Redirect.INHERIT, main);
  }

  /**
   * Minimizes the failing run found in the first seed range and writes its HTML timeline, in a JVM
   * that contains the bug.
   */
  void writeTimeline(SeededBug bug, BugDetectionResult result, Path html)
      throws IOException, InterruptedException {
    Path classes = workDirectory.resolve(bug.id());
    try {
      compile(bug, classes);
      long seed = firstSeedOf(1) + result.seeds().get(0) - 1;
      List<String> command = new ArrayList<>(ChildJvm.javaCommand(List.of(classes)));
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
      String errors =
          bug.edits().stream().anyMatch(edit -> DECLARATION.matcher(edit.find()).find())
              ? compiler.compileModule(bug, root, classes)
              : compiler.compile(bug.apply(root), classes);
      if (!errors.isEmpty()) {
        throw new IllegalStateException(
            "the deliberately injected bug " + bug.id() + " does not compile: " + errors);
      }
    }
  }

  /**
   * Returns the first seed of a block (a range of consecutive seeds). Blocks are disjoint and
   * fixed, so measurements are repeatable.
   */
  public static long firstSeedOf(int block) {
    return (long) block << 32;
  }

  /** Starts a {@link MutantSimulationProcess} JVM with all mutants disabled. */
  public ChildJvm startMutantProbe(Path classes) throws IOException {
    List<String> main =
        List.of(MutantSimulationProcess.class.getName(), Long.toString(limitSeconds));
    Path here = Path.of("").toAbsolutePath();
    return ChildJvm.start(List.of(classes), here, ProcessBuilder.Redirect.INHERIT, main);
  }

  /** Reads the child's reports for one bug or mutant until the result is known. */
  public BugDetectionResult collectResult(String id, String edit, ChildJvm child)
      throws InterruptedException {
    String check = "";
    String message = "";
    List<Long> seeds = new ArrayList<>();
    List<Double> seconds = new ArrayList<>();
    long runs = 0;
    double cpuSeconds = 0;
    while (seeds.size() < blocks) {
      List<String> fields = child.receive();
      if (fields == null || fields.isEmpty()) {
        check = check.isEmpty() ? HANGS : check;
        message = fields == null ? "a simulation run hung" : "the child JVM exited";
        seeds.add(runs + 1);
        seconds.add(cpuSeconds);
        break;
      }
      runs = Long.parseLong(fields.get(1));
      cpuSeconds = Double.parseDouble(fields.get(2));
      if (fields.get(0).equals(SeededBugSimulationProcess.ALIVE)) {
        progress.accept(id + " block " + (seeds.size() + 1) + ": " + runs + " seeds");
        continue;
      }
      seeds.add(runs);
      seconds.add(cpuSeconds);
      if (fields.get(0).equals(SeededBugSimulationProcess.FOUND) && check.isEmpty()) {
        check = fields.get(3);
        message = fields.get(4);
      }
      boolean nothing = fields.get(0).equals(SeededBugSimulationProcess.NOTHING);
      if (seeds.size() == 1 && (nothing || seconds.get(0) > SLOW_BLOCK_SECONDS)) {
        break;
      }
      runs = 0;
      cpuSeconds = 0;
    }
    boolean slow = seeds.size() < blocks || blocks == 1;
    return new BugDetectionResult(id, edit, check, seeds, seconds, slow, message);
  }

  public static void delete(Path directory) throws IOException {
    if (Files.exists(directory)) {
      try (Stream<Path> all = Files.walk(directory)) {
        all.sorted(Comparator.reverseOrder()).forEach(SeededBugRunner::deleteOne);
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

  /** Returns an error message if {@code root} is not a source checkout, otherwise null. */
  public static @Nullable String validateRoot(Path root) {
    Path sources = root.resolve("raft-core/src/main/java");
    return Files.isDirectory(sources)
        ? null
        : "--root=" + root + " has no raft-core/src/main/java: specify the root of a checkout";
  }
}
