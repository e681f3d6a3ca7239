package io.bowline.raft.examples.tools;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how the launcher splits its command line into arguments. */
class ToolsMainTest {
  @Test
  void keepsArgumentsFromShellIntact() {
    String[] args = {"admin", "describe", "n2", "0", "rack=row 4", "", "'quoted'"};

    assertThat(ToolsMain.splitArguments(args.clone())).containsExactly(args);
  }

  @Test
  void commandLinePassedAsOneArgumentIsSplitAtUnquotedWhitespace() {
    assertThat(ToolsMain.splitArguments(new String[] {"simulate --seeds  1..2"}))
        .containsExactly("simulate", "--seeds", "1..2");
    assertThat(
            ToolsMain.splitArguments(new String[] {" describe  \"rack=row 4\" zone='a $1' it's"}))
        .containsExactly("describe", "rack=row 4", "zone=a $1", "it's");
  }

  @Test
  void ignoresSpacesAroundCommasInNodeList() {
    List<String> nodes =
        ToolsMain.commandLine()
            .parseArgs("doctor", "--nodes", "a:1, b:2 ,c:3")
            .subcommand()
            .matchedOptionValue("--nodes", List.of());

    assertThat(nodes).containsExactly("a:1", "b:2", "c:3");
  }
}
