package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.MixedProcesses.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.bowline.raft.CallPerformer;
import io.bowline.raft.compatibility.GoldenDisaster.Layout;
import io.bowline.raft.compatibility.InvoiceHost.Charging;
import io.bowline.raft.fixtures.Ports;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Opens the files that [GoldenServiceWriter] left with pending calls. As with
/// [GoldenDatabaseTest], never regenerate the data.
@Tag("slow")
class GoldenCallsTest {
  @ParameterizedTest
  @CsvSource({
    "level-4-calls, '', GROUP, false",
    "level-4-calls, '', GROUP, true",
    "6e9b7a4d-services, calls-group, GROUP, false",
    "6e9b7a4d-services, calls-group, GROUP, true",
    "6e9b7a4d-services, calls-host, HOST, false",
    "6e9b7a4d-services, calls-host, HOST, true",
    "level-5-services, calls-group, GROUP, false",
    "level-5-services, calls-host, HOST, true"
  })
  void eachPendingCallResumesInItsState(
      String archive, String folder, Layout layout, boolean replaysLog, @TempDir Path root)
      throws Exception {
    ReleasedBuild.unzip(Path.of("src/test/resources/golden", archive + ".zip"), root);
    Path data = root.resolve(folder);
    if (replaysLog) {
      MoreFiles.deleteRecursively(
          data.resolve("main/database"), RecursiveDeleteOption.ALLOW_INSECURE);
    }
    Queue<String> keys = new ConcurrentLinkedQueue<>();
    CallPerformer.Body<String, String> gateway =
        (key, _) -> {
          keys.add(key);
          return "new";
        };

    String members = "n0=127.0.0.1:" + Ports.free(1).getFirst();
    try (var host =
        new InvoiceHost(data, layout, members, "n0", on -> Charging.group(on, 2, gateway))) {
      await().atMost(TIMEOUT).until(() -> host.answer("bill", "release").startsWith("Committed"));
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThat(host.answer("list"))
                  .isEqualTo("[done=old, failing=new, hanging=new, held=held, release=new]"));
    }
    assertThat(keys).containsOnly("key-failing", "key-hanging", "key-release");
  }
}
