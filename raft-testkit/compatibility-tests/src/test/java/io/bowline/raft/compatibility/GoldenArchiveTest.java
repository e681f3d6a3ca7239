package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.Appointments.EARLY;
import static io.bowline.raft.compatibility.Appointments.LATE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/// Opens the node and the archive that [GoldenArchiveWriter] wrote with each release. A failure
/// means that users could not upgrade or restore, so never regenerate the data.
@Tag("slow")
@ParameterizedClass
@ValueSource(
    strings = {
      "bf041975",
      "8074054a",
      "848ca5ec",
      "4eb4bbc8",
      "712cc152",
      "e1caec45",
      "2b2b76ac",
      "6e9b7a4d"
    })
class GoldenArchiveTest {
  private final String release;
  @TempDir Path data;

  GoldenArchiveTest(String release) {
    this.release = release;
  }

  @BeforeEach
  void extract() throws IOException {
    ReleasedBuild.unzip(Path.of("src/test/resources/golden", release + "-archive.zip"), data);
  }

  @Test
  void nodeKeepsItsRowsAndCachedRejections() throws Exception {
    long session = Long.parseLong(Files.readString(data.resolve("session.txt")));
    try (OrderNode node = new OrderNode(data.resolve("shop"))) {
      // The handler would accept this order, so only the session can supply the rejection.
      assertThat(node.place(session, 2, Orders.VALID).rejection()).contains(Orders.REASON);
      assertThat(node.count(Orders.VALID)).isEqualTo(2);
      assertThat(node.place(session, 5, Orders.VALID).value(Orders.PLACE)).isEqualTo(3);
      assertHasAppointments(node);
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
      assertHasAppointments(node);
    }
  }

  /// In the archive, the backup holds the early appointment, and the log holds the late one.
  private void assertHasAppointments(OrderNode node) {
    if (!release.equals("bf041975")) { // Preview 6 cannot store java.time values.
      assertThat(node.find(EARLY.start())).contains(EARLY);
      assertThat(node.find(LATE.start())).contains(LATE);
    }
  }
}
