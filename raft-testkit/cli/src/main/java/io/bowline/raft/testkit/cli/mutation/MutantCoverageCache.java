package io.bowline.raft.testkit.cli.mutation;

import com.google.gson.Gson;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Caches, in a file, how long each unit test takes and which mutants' code it executes. The cache
 * is valid only for the same random sample of mutants, and an entry only until its test class
 * changes. Thread-safe.
 */
final class MutantCoverageCache {
  /** A test method that passes on unmodified code, with the keys of the mutants that it reaches. */
  record Test(String testClass, String id, long millis, Set<String> reaches) {
    /** Returns {@code SimpleClassName.method}. */
    String name() {
      String method = id.substring(id.lastIndexOf(':') + 1).replaceFirst("\\W.*", "");
      return testClass.substring(testClass.lastIndexOf('.') + 1) + "." + method;
    }
  }

  /** The tests of a class and the checksum of its class file. */
  private record ClassEntry(long checksum, List<Test> tests) {}

  /**
   * The contents of the cache file. {@code sample} lists all mutants selected for testing. {@code
   * watched} lists those that could be compiled into one shared build; only for them is it known
   * which tests execute their code.
   */
  private record Contents(
      Set<String> sample, Set<String> watched, Map<String, ClassEntry> classes) {}

  private final Path file;
  private final Contents contents;

  private MutantCoverageCache(Path file, Contents contents) {
    this.file = file;
    this.contents = contents;
  }

  /** Reads the cache. It starts empty if the file is missing or belongs to another sample. */
  static MutantCoverageCache read(Path file, SwitchableMutants switchable) throws IOException {
    Contents contents =
        new Contents(switchable.requestedKeys(), switchable.keys(), new TreeMap<>());
    if (Files.exists(file)) {
      Contents before = new Gson().fromJson(Files.readString(file), Contents.class);
      if (before != null && before.sample().containsAll(contents.sample())) {
        contents.watched().retainAll(before.watched());
        contents.classes().putAll(before.classes());
      }
    }
    return new MutantCoverageCache(file, contents);
  }

  /**
   * Drops the entries of test classes that were deleted or changed. Returns the test classes that
   * have no entry, whose duration and coverage must be measured.
   */
  synchronized List<String> unmeasuredClasses(Map<String, Long> checksums) {
    contents
        .classes()
        .entrySet()
        .removeIf(one -> one.getValue().checksum() != checksums.getOrDefault(one.getKey(), -1L));
    return checksums.keySet().stream()
        .filter(name -> !contents.classes().containsKey(name))
        .toList();
  }

  synchronized void add(String testClass, long checksum, List<Test> tests) throws IOException {
    contents.classes().put(testClass, new ClassEntry(checksum, List.copyOf(tests)));
    Path next = file.resolveSibling(file.getFileName() + ".new");
    Files.writeString(next, new Gson().toJson(contents));
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
  }

  /**
   * Returns the tests that execute the mutated code, or all tests if that was not measured for this
   * mutant.
   */
  synchronized List<Test> reaching(Mutant mutant) {
    String key = mutant.key();
    return contents.classes().values().stream()
        .flatMap(one -> one.tests().stream())
        .filter(test -> !contents.watched().contains(key) || test.reaches().contains(key))
        .toList();
  }
}
