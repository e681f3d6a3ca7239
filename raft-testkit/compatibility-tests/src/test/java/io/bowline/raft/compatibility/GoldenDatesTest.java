package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.MixedProcesses.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.bowline.raft.compatibility.GoldenDisaster.Layout;
import io.bowline.raft.fixtures.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Opens the files that [GoldenServiceWriter] left with pending timers for instants. As with
/// [GoldenDatabaseTest], never regenerate the data.
@Tag("slow")
class GoldenDatesTest {
  @ParameterizedTest
  @CsvSource({
    "level-4, '', GROUP, false",
    "level-4, '', GROUP, true",
    "6e9b7a4d-services, dates-group, GROUP, false",
    "6e9b7a4d-services, dates-group, GROUP, true",
    "6e9b7a4d-services, dates-host, HOST, false",
    "6e9b7a4d-services, dates-host, HOST, true",
    "level-5-services, dates-group, GROUP, false",
    "level-5-services, dates-host, HOST, true"
  })
  void datesReadBackAndPendingTimerFiresOnce(
      String archive, String folder, Layout layout, boolean replaysLog, @TempDir Path root)
      throws Exception {
    ReleasedBuild.unzip(Path.of("src/test/resources/golden", archive + ".zip"), root);
    Path data = root.resolve(folder);
    if (replaysLog) {
      MoreFiles.deleteRecursively(
          data.resolve("main/database"), RecursiveDeleteOption.ALLOW_INSECURE);
    }
    String written = Files.readString(data.resolve("events.txt")).strip().replace("]", "");

    String members = "n0=127.0.0.1:" + Ports.free(1).getFirst();
    try (var host = new AlarmHost(data, layout, members, "n0", Duration.ZERO)) {
      String events =
          await()
              .atMost(TIMEOUT)
              .until(() -> host.answer("list"), all -> all.contains("fired 2021"));

      assertThat(events)
          .startsWith(written + ", fired 2021-01-01T00:00:00Z at ")
          .containsOnlyOnce("fired 2021")
          .doesNotContain("fired 2999");
    }
  }
}
