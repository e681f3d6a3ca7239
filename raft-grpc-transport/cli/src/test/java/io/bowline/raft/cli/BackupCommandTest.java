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
    }
  }
}
