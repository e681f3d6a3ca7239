package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.fixtures.OpenSslCa;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.AutoComplete;

/// Tests the main admin commands on two in-process hosts. [AdminTourTest] covers all commands.
class AdminCommandTest {
  @TempDir Path directory;

  /// Returns whether OpenSSL 3 is installed. Issuing test certificates needs `x509
  /// -copy_extensions`, which older versions and LibreSSL lack.
  private static String run(int exit, String command) {
    CommandOutput output = CommandOutput.of(command.split(" ", -1));
    assertThat(output.exit()).as("%s: %s", command, output).isEqualTo(exit);
    return output.out() + output.err();
  }

  @Test
  @Tag("slow")
  void addsMemberTransfersLeadershipBacksUpAndRestores() throws Exception {
    assumeTrue(OpenSslCa.isAvailable(), "needs OpenSSL 3 or newer");
    OpenSslCa authority = new OpenSslCa(directory.resolve("shop-tls"), "shop");
    authority.issue("node/n1");
    authority.issue("node/n2");
    try (AdminTestHost n1 = new AdminTestHost(directory, "shop", "n1", "127.0.0.1:0");
        AdminTestHost n2 = new AdminTestHost(directory, "shop", "n2", "127.0.0.1:0")) {
      String at = " --nodes " + n1.host.address() + " --tls " + authority.issue("admin/ann");
      n1.execute("found g n1=" + n1.host.address());
      n2.execute("join g");

      assertThat(run(0, "admin add n2 " + n2.host.address() + at)).contains("n2 VOTER");
      assertThat(run(0, "admin hand-over" + at)).contains("n2 leads in term", "n1 leads no group");
      assertThat(run(1, "admin remove n9 --output json" + at))
          .as("the command finds the new leader, which refuses the change")
          .contains("\"reason\":\"UNKNOWN_MEMBER\"");
      assertThat(run(0, "admin status" + at)).containsPattern("g +n2 +leader");
      assertThat(run(1, "doctor" + at)).contains("one more of its 2 voters");
      run(0, "admin backup " + directory + "/backup" + at);
      String restore =
          "restore --cluster copy --group g --node n1 --address there:1 "
              + directory
              + "/backup "
              + directory;
      assertThat(run(0, "admin restore " + directory + "/backup --cluster shop --group h" + at))
          .contains("restored with this node as its only member");
      assertThat(run(0, "admin members --group h" + at)).contains("group h", "n1");
      run(0, restore + "/first");
      assertThat(run(1, restore + "/second"))
          .contains("was restored as this cluster and group before");
    }
  }

  @Test
  void connectionErrorsSuggestRemedy() {
    assertThat(run(2, "admin status --plaintext")).contains("pass --nodes");
    assertThat(run(2, "admin status --nodes a:1")).contains("or --plaintext");
    assertThat(run(4, "admin --plaintext --nodes 127.0.0.1:1 snapshot"))
        .contains("connection refused", "check --nodes");
  }

  @Test
  void shellCompletionIncludesSubcommandsAndOptions() {
    assertThat(AutoComplete.bash("bowline", BowlineMain.commandLine()))
        .contains("raise-application-level", "--within-bytes", "generate-completion");
  }
}
