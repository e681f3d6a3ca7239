package io.bowline.raft.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Opens the node and the archive that {@link GoldenArchiveWriter} wrote with each released build. A
 * failure means that users could not upgrade or restore, so never regenerate the data.
 */
@Tag("slow")
@ParameterizedClass
@ValueSource(strings = "bf041975")
class GoldenArchiveTest {
  @Parameter String release;
  @TempDir Path data;

  @BeforeEach
  void extract() throws IOException {
    ReleasedBuild.unzip(Path.of("src/test/resources/golden", release + "-archive.zip"), data);
  }

  @Test
  void retryReceivesTheStoredRejection() throws Exception {
    long session = Long.parseLong(Files.readString(data.resolve("session.txt")));
    try (OrderNode node = new OrderNode(data.resolve("shop"))) {
      // The handler would accept this order, so only the session can supply the rejection.
      assertThat(node.place(session, 2, Orders.VALID).rejection()).contains(Orders.REASON);
      assertThat(node.count(Orders.VALID)).isEqualTo(2);
      assertThat(node.place(session, 5, Orders.VALID).value(Orders.PLACE)).isEqualTo(3);
    }
  }

  @Test
  void archiveRestoresItsBackupAndLog() throws Exception {
    CliRunner cli = CliRunner.ofThisBuild(data);
    Path copy = Files.createDirectory(data.resolve("copy"));

    cli.runOrFail("archive verify archive");
    cli.runOrFail(OrderNode.restoreCommand("copy"));

    try (OrderNode node = new OrderNode(copy)) {
      assertThat(node.count(Orders.VALID)).isEqualTo(2);
      assertThat(node.count(Orders.INVALID)).isZero();
    }
  }
}
