package io.bowline.raft.cli.remote;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import io.bowline.raft.cli.output.ResultFields;
import io.bowline.raft.cli.view.LiveView;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.HostView;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Checks that control characters in text from nodes and data files are escaped before they reach
/// the terminal.
class OutputEscapingTest {
  private static final String RAW = "x\033[2J\233\nforged";
  private static final String ESCAPED = "x\\u001b[2J\\u009b\\nforged";

  private final ConnectionOptions remote = new ConnectionOptions();

  @Test
  void escapesControlCharactersInAllTextOutput() {
    List<Runnable> commands =
        List.of(
            () -> StatusTables.status(remote, survey()),
            () -> StatusTables.members(remote, survey()),
            () -> remote.printOutcome(AdminRequestRunner.refused("HALTED", RAW)),
            () -> new ResultFields().add("members", RAW).print(false));

    assertThat(commands)
        .allSatisfy(command -> assertThat(outputOf(command)).contains(ESCAPED).doesNotContain(RAW));
  }

  @Test
  void jsonOutputWithEscapedControlCharactersParsesToTheOriginalText() {
    remote.output = ConnectionOptions.Format.json;

    String json = outputOf(() -> StatusTables.status(remote, survey()));

    assertThat(json).contains(ESCAPED);
    assertThat(JsonParser.parseString(json)).isEqualTo(LiveView.json(survey()));
  }

  private static Survey survey() {
    HostView.Builder host = HostView.newBuilder().setNode("n1");
    GroupView.Builder group = host.addGroupsBuilder().setGroup("g").setTrouble(RAW);
    group.addMembersBuilder().setId("n1").addAttributes(RAW);
    group.addRefusedBuilder().setLast(RAW);
    return new Survey(List.of(new Survey.Answer("a:1", host.build(), "", 0)));
  }

  private static String outputOf(Runnable command) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream original = System.out;
    System.setOut(new PrintStream(output, true, UTF_8));
    try {
      command.run();
    } finally {
      System.setOut(original);
    }
    return output.toString(UTF_8);
  }
}
