package io.bowline.raft.examples.shards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class ShardsMainTest {
  private static final String ANY_PORT = "127.0.0.1:0";

  @TempDir Path data;

  @Test
  void resumeRefusesAnEmptyDirectory() {
    CommandLine command = new CommandLine(ShardsMain.class);
    command.parseArgs(
        "--id=n1",
        "--listen=" + ANY_PORT,
        "--http=0",
        "--data=" + data,
        "--founders=n1=" + ANY_PORT,
        "--resume");
    ShardsMain main = command.getCommand();

    assertThatThrownBy(main::call).hasMessageContaining("holds no host directory");
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void resumeOpensTheStoredGroups() throws Exception {
    try (ShardServer first = new ShardServer("n1", ANY_PORT, data, false, null)) {
      first.open(Map.of("n1", first.host.address()), _ -> {});
    }
    AtomicInteger resumed = new AtomicInteger();

    try (ShardServer second = new ShardServer("n1", ANY_PORT, data, true, null)) {
      second.open(Map.of(), resumed::set);
      assertThat(second.host.groups()).containsOnlyKeys(ShardMapStateMachine.GROUP);
    }
    assertThat(resumed).hasValue(1);
  }
}
