package io.bowline.raft.cli.remote;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class ConnectionOptionsTest {
  @Test
  void acceptsMemberListAsNodes() {
    StatusCommand status =
        CommandLine.populateCommand(new StatusCommand(), "--nodes", " n1=a:1 , n2 = [::1]:2,c:3, ");

    assertThat(status.remote.nodes()).containsExactly("a:1", "[::1]:2", "c:3");
  }
}
