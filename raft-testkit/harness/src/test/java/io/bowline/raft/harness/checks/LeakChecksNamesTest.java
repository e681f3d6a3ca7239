package io.bowline.raft.harness.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.harness.campaign.MutantCompiler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Tests that the classes and fields that [LeakChecks] names in strings still exist, because
/// renaming them does not update those strings.
class LeakChecksNamesTest {
  private static final Path SOURCE =
      Path.of("src/main/java/io/bowline/raft/harness/checks/LeakChecks.java");

  /// Matches a string literal that names a class, optionally followed by a nested class and a
  /// field.
  private static final Pattern NAME = Pattern.compile("\"([A-Z]\\w+)([$\\w]*)\\.?(\\w*)\"");

  @Test
  void everyNamedClassAndFieldExists() throws IOException {
    List<String> classes =
        MutantCompiler.readLibrary(Path.of("../..")).keySet().stream()
            .map(file -> file.replaceAll(".*/java/|\\.java$", "").replace('/', '.'))
            .toList();

    assertThat(NAME.matcher(Files.readString(SOURCE)).results())
        .isNotEmpty()
        .filteredOn(name -> classes.stream().noneMatch(type -> declares(type, name)))
        .map(name -> name.group())
        .as("stale names")
        .isEmpty();
  }

  private static boolean declares(String topLevelClass, MatchResult name) {
    if (!topLevelClass.endsWith("." + name.group(1))) {
      return false;
    }
    try {
      Class<?> type = Class.forName(topLevelClass + name.group(2));
      return name.group(3).isEmpty()
          || Stream.of(type.getDeclaredFields())
              .anyMatch(field -> field.getName().equals(name.group(3)));
    } catch (ClassNotFoundException _) {
      return false;
    }
  }
}
