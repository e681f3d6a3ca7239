package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.MixedProcesses.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.bowline.raft.fixtures.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Opens the files that the first build with feature level 4 wrote through [AlarmHost]. As with
/// [GoldenDatabaseTest], never regenerate the data.
@Tag("slow")
class GoldenDatesTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void datesReadBackAndPendingTimerFiresOnce(boolean replaysLog, @TempDir Path data)
      throws Exception {
    ReleasedBuild.unzip(Path.of("src/test/resources/golden/level-4.zip"), data);
    if (replaysLog) {
      MoreFiles.deleteRecursively(
          data.resolve("main/database"), RecursiveDeleteOption.ALLOW_INSECURE);
    }
    String written = Files.readString(data.resolve("events.txt")).strip().replace("]", "");

    String members = "n0=127.0.0.1:" + Ports.free(1).getFirst();
    try (var host = new AlarmHost(data, members, "n0", true, Duration.ZERO)) {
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
