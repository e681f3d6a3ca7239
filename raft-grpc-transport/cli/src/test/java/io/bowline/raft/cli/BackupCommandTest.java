package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class BackupCommandTest {
  @Test
  void writesABackupWithAndWithoutATimeoutAndWarnsOnAFollower(@TempDir Path directory)
      throws Exception {
    try (AdminFixture cluster = new AdminFixture(directory, "table")) {
      cluster.bootstrap("orders", 1);

      cluster.assertSucceeds("backup " + directory.resolve("default.backup"));
      cluster.assertSucceeds("backup " + directory.resolve("limited.backup") + " --within 90");

      assertThat(directory.resolve("default.backup")).isNotEmptyFile();
      assertThat(directory.resolve("limited.backup")).isNotEmptyFile();

      cluster.bootstrap("users", 2);
      String backup = "backup %s --group users --only --nodes %s";
      assertThat(
              cluster.assertSucceeds(
                  backup.formatted(directory.resolve("n1.backup"), cluster.address(1))))
          .doesNotContain("warning");
      cluster.assertSucceeds(
          backup.formatted(directory.resolve("n2.backup"), cluster.address(2)),
          "n2 is not the leader");

      // The CLI recognizes a busy node by its message, so this needs a real node.
      cluster.sendControl(1, "on orders snapshot-stalls");
      long applied = cluster.view("orders").getApplied();
      cluster.sendControl(1, "write orders word 1");
      cluster.awaitStatus("orders", view -> view.getApplied() > applied);
      cluster.assertRefused("snapshot --group orders --within 1", "TIMED_OUT");
      String busy = "admin backup %s --group orders --within 3";
      cluster.run(
          busy.formatted(directory.resolve("busy.backup")),
          1,
          "retrying for",
          "refused IN_PROGRESS");
    }
  }
}
