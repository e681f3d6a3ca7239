package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.GoldenDisaster.DAMAGED_WRITE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.compatibility.GoldenDisaster.Layout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/// Recovers a group with the reports and the plan that [GoldenDisaster] wrote with a released
/// build. A failure means that users could not upgrade during a recovery, so never regenerate them.
@Tag("slow")
@ParameterizedClass
@CsvSource({
  "d79d6d01, GROUP",
  "d79d6d01, HOST",
  "e1caec45, GROUP",
  "e1caec45, HOST",
  "2b2b76ac, GROUP",
  "2b2b76ac, HOST",
  "6e9b7a4d, GROUP",
  "6e9b7a4d, HOST"
})
class GoldenDisasterTest {
  private final String release;
  private final Layout layout;
  private Path data;
  private CliRunner cli;

  GoldenDisasterTest(String release, Layout layout) {
    this.release = release;
    this.layout = layout;
  }

  @BeforeEach
  void extract(@TempDir Path temporary) throws IOException {
    ReleasedBuild.unzip(Path.of("src/test/resources/golden", release + "-disaster.zip"), temporary);
    data = temporary.resolve(layout.folder()).toRealPath();
    cli = CliRunner.ofThisBuild(data);
    for (String file : List.of("n1.report", "n2.report", "released.plan")) {
      relocate(data.resolve(file));
    }
  }

  /// Reports and plans hold absolute paths, which the checksum in their last line covers.
  private void relocate(Path file) throws IOException {
    String text = Files.readString(file);
    String body = text.substring(0, text.lastIndexOf("checksum "));
    assertThat(seal(body)).isEqualTo(text);
    String writtenIn = Files.readString(data.resolve("path.txt"));
    Files.writeString(file, seal(body.replace(writtenIn, data.toString())));
  }

  private static String seal(String body) {
    CRC32C crc = new CRC32C();
    body.lines().forEach(line -> crc.update((line.strip() + "\n").getBytes(UTF_8)));
    return body + "checksum " + HexFormat.of().toHexDigits((int) crc.getValue()) + "\n";
  }

  @Test
  void releasedPlanKeepsTheWritesBeforeTheDamage() throws Exception {
    for (String node : GoldenDisaster.SURVIVORS) {
      apply("released.plan", node);
    }

    assertRecoveredUpToTheDamage();
  }

  @Test
  void newPlanFromReleasedReportsKeepsTheSameWrites() throws Exception {
    cli.runOrFail(GoldenDisaster.planCommand("new.plan"));
    apply("new.plan", "n1");

    assertRecoveredUpToTheDamage();
  }

  private void apply(String plan, String node) throws Exception {
    cli.runOrFail("disaster apply " + plan + " --node " + node + " --classpath .");
  }

  private void assertRecoveredUpToTheDamage() throws Exception {
    try (GoldenDisaster group = new GoldenDisaster(data, layout)) {
      group.start("n1", false);

      assertThat(group.write(DAMAGED_WRITE)).isEqualTo(1);
      assertThat(group.writesOn("n1"))
          .isEqualTo(IntStream.rangeClosed(1, DAMAGED_WRITE).boxed().toList());
    }
  }
}
