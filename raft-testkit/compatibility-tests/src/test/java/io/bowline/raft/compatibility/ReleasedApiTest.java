package io.bowline.raft.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Fails when this build breaks the API of the last release, which is recorded in {@code
 * src/test/resources/released-api}.
 *
 * <p>Do not edit those listings to make this test pass: restore the old API and deprecate it. When
 * making a release, replace them with the files that this test writes to {@code target/api}.
 */
class ReleasedApiTest {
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
    String released = Files.readString(Path.of("src/test/resources/released-api", file));
    assertThat(released).isNotBlank();

    List<String> changes = ApiListing.parse(released).breakingChangesIn(current.get(file));

    assertThat(changes)
        .withFailMessage(
            "These changes break the released API. Keep the old form and deprecate it:%n%s",
            String.join("\n", changes))
        .isEmpty();
  }
}
