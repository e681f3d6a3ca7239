package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.PublicMemberLister.INTERNAL;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Fails when this build breaks the API of the last release, which is recorded in {@code
 * src/test/resources/released-api}.
 *
 * <p>Do not edit those listings to make this test pass: restore the old API and deprecate it. When
 * making a release, replace them with the files that this test writes to {@code target/api}.
 *
 * <p>The next release freezes every exported type and command, so each new one must be named in
 * {@link #NEW_TYPES}.
 */
class ReleasedApiTest {
  private static final String NEW_TYPES =
      "raft-testkit/compatibility-tests/src/test/resources/new-exported-types.txt";

  private static Map<String, ApiListing> current;

  @BeforeAll
  static void scan() throws Exception {
    current = new ApiScanner(ReleasedBuild.PROJECT_ROOT).scan();
    Path output = Files.createDirectories(Path.of("target", "api"));
    for (Map.Entry<String, ApiListing> listing : current.entrySet()) {
      Files.writeString(output.resolve(listing.getKey()), listing.getValue().toText());
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"java.txt", "commands.txt", "properties.txt", "metrics.txt", "protobuf.txt"})
  void buildKeepsTheReleasedApi(String file) throws IOException {
    List<String> changes = released(file).breakingChangesIn(current.get(file));

    assertThat(changes)
        .withFailMessage(
            "These changes break the released API. Keep the old form and deprecate it:%n%s",
            String.join("\n", changes))
        .isEmpty();
  }

  @Test
  void everyNewTypeAndCommandIsListed() throws IOException {
    List<String> exported =
        Stream.of(
                added("java.txt"),
                added("protobuf.txt"),
                added("commands.txt").map(command -> "command " + command))
            .flatMap(subjects -> subjects)
            .filter(subject -> !subject.startsWith(INTERNAL))
            .toList();
    List<String> listed =
        Files.readAllLines(ReleasedBuild.PROJECT_ROOT.resolve(NEW_TYPES)).stream()
            .map(String::strip)
            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
            .toList();

    assertThat(without(exported, listed))
        .withFailMessage(
            "These types or commands are new. Make them internal, or add these lines to %s:%n%s",
            NEW_TYPES, String.join("\n", without(exported, listed)))
        .isEmpty();
    assertThat(without(listed, exported))
        .withFailMessage(
            "These types or commands are not new. Remove these lines from %s:%n%s",
            NEW_TYPES, String.join("\n", without(listed, exported)))
        .isEmpty();
  }

  @Test
  void exportedSignaturesNameNoFurtherInternalType() throws IOException {
    assertThat(added("java.txt").filter(subject -> subject.startsWith(INTERNAL)))
        .as("internal types that a release would freeze; target/api/java.txt shows their uses")
        .isEmpty();
  }

  private static ApiListing released(String file) throws IOException {
    String text = Files.readString(Path.of("src/test/resources/released-api", file));
    assertThat(text).isNotBlank();
    return ApiListing.parse(text);
  }

  private static Stream<String> added(String file) throws IOException {
    return released(file).subjectsAddedIn(current.get(file)).stream();
  }

  private static List<String> without(List<String> lines, List<String> excluded) {
    return lines.stream().filter(line -> !excluded.contains(line)).toList();
  }
}
