package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.model.RecordText;
import io.bowline.raft.protocol.Message;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Checks that the core handles every input and message, because its dispatch is split over several
/// switches, which the compiler cannot check together.
class ExhaustiveDispatchTest {
  private static final List<String> INITIAL_STATES =
      List.of(
          "n1 follower of n1 n2 n3, term 2, leader n2",
          "n1 pre-candidate of n1 n2 n3, term 2",
          "n1 candidate of n1 n2 n3, term 2",
          "n1 leader of n1 n2 n3, term 2, log 1@2");

  /// For each input type, the field values that the test must spell out because the defaults (0,
  /// null or empty) would not give a valid input.
  private static final Map<String, String> REQUIRED_FIELDS =
      Map.of(
          "Sent",
          " to=n2#2 replication=9",
          "SendFailed",
          " to=n2#2",
          "Connected",
          " peer=n2#2",
          "LeaderGone",
          " leader=n2 term=2 connection=1",
          "Watch",
          " reach=majority",
          "SnapshotReceived",
          " from=n2#2 meta=SnapshotMeta{last=0@0}");

  @Test
  void everyRoleAcceptsEveryMessage() {
    for (String name : RecordText.namesOf(Message.class).keySet()) {
      for (long term = 1; term <= 3; term++) {
        String line = name + " from=n3 term=" + term;
        boolean isLeaderMessage =
            Set.of("AppendEntries", "Heartbeat", "SnapshotChunk").contains(name);
        for (String initialState : INITIAL_STATES) {
          boolean isSecondLeader =
              isLeaderMessage && term == 2 && !initialState.contains("candidate");
          if (!isSecondLeader) { // the scenario files cover two leaders in one term
            ScenarioCoreHarness world = ScenarioSetup.world(initialState);
            assertThatCode(() -> world.step(world.input(line)))
                .as(line + " at " + initialState)
                .doesNotThrowAnyException();
          }
        }
      }
    }
  }

  @Test
  void everyRoleAcceptsEveryInput() {
    for (String name : RecordText.namesOf(Input.class).keySet()) {
      for (String initialState : INITIAL_STATES) {
        if (!name.equals("Receive")) {
          ScenarioCoreHarness world = ScenarioSetup.world(initialState);
          Input input = RecordText.read(name + REQUIRED_FIELDS.getOrDefault(name, ""), Input.class);
          assertThatCode(() -> world.step(input))
              .as(name + " at " + initialState)
              .doesNotThrowAnyException();
        }
      }
    }
  }

  @Test
  void everyMessageInputAndEffectOccursInAScenario() throws IOException {
    Set<String> seen = new TreeSet<>();
    for (Path file : ScenarioTest.files()) {
      Scenario scenario = new Scenario(Files.readAllLines(file));
      scenario.run();
      scenario.inputs().forEach(input -> seen.add(input.getClass().getSimpleName()));
      for (Effect effect : scenario.outputs()) {
        seen.add(effect.getClass().getSimpleName());
        if (effect instanceof Effect.Send send) {
          seen.add("sent " + send.message().getClass().getSimpleName());
        }
      }
    }

    List<String> all = new ArrayList<>(RecordText.namesOf(Effect.class).keySet());
    all.addAll(RecordText.namesOf(Input.class).keySet());
    all.remove("Receive"); // covered by the individual message types
    for (String message : RecordText.namesOf(Message.class).keySet()) {
      all.add(message);
      all.add("sent " + message);
    }
    all.remove("sent SnapshotChunk"); // the runtime sends it, on SendSnapshot
    assertThat(seen).containsAll(all);
  }
}
