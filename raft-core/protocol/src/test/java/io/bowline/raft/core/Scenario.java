package io.bowline.raft.core;

import io.bowline.raft.model.RecordText;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Runs a scenario file against one core. The first character of each line gives its meaning:
///
/// - `=` sets the initial state (see [ScenarioSetup]).
/// - `+` advances the clock.
/// - `<` supplies an input.
/// - `>` gives an expected effect. The effects must match exactly and in order.
/// - `?` asserts fields of the status.
/// - `!` names an invariant that the input must violate.
///
/// Times and write numbers are relative to the initial state. `#` starts a comment at the beginning
/// of a line or after a space.
final class Scenario {
  private final List<String> lines;
  private final List<String> rewritten = new ArrayList<>();
  private final List<Object> inputs = new ArrayList<>();
  private final List<Effect> outputs = new ArrayList<>();
  private final List<String> differences = new ArrayList<>();

  Scenario(List<String> lines) {
    this.lines = lines;
  }

  /// Returns all inputs, with each [Input.Receive] replaced by its message.
  List<Object> inputs() {
    return inputs;
  }

  /// Returns all expected effects.
  List<Effect> outputs() {
    return outputs;
  }

  /// Returns one description per failed expectation.
  List<String> differences() {
    return differences;
  }

  /// Returns the file's lines with the actual effects in place of the expected ones.
  List<String> rewritten() {
    return rewritten;
  }

  void run() {
    @Nullable ScenarioCoreHarness world = null;
    for (int i = 0; i < lines.size(); i++) {
      String line = withoutComment(lines.get(i));
      rewritten.add(lines.get(i));
      if (line.startsWith("=")) {
        world = ScenarioSetup.world(line.substring(1).strip());
      } else if (line.startsWith("+")) {
        requireStarted(world).advance(ScenarioCoreHarness.nanos(line.substring(1).strip()));
      } else if (line.startsWith("?")) {
        check(i, requireStarted(world), line.substring(1).strip());
      } else if (line.startsWith("<")) {
        i = step(i, requireStarted(world), line.substring(1).strip());
      } else if (!line.isBlank()) {
        throw new IllegalArgumentException("cannot parse line " + (i + 1) + ": " + line);
      }
    }
  }

  private static ScenarioCoreHarness requireStarted(@Nullable ScenarioCoreHarness world) {
    if (world == null) {
      throw new IllegalArgumentException("a scenario must start with a '=' line");
    }
    return world;
  }

  private static String withoutComment(String line) {
    if (line.startsWith("#")) {
      return "";
    }
    int comment = line.indexOf(" #");
    return (comment < 0 ? line : line.substring(0, comment)).strip();
  }

  /// Runs one input, compares its effects, and returns the index of the last line consumed.
  private int step(int at, ScenarioCoreHarness world, String text) {
    Input input = world.input(text);
    inputs.add(input instanceof Input.Receive in ? in.message() : input);
    List<String> expected = new ArrayList<>();
    int last = at;
    while (last + 1 < lines.size() && isExpectation(lines.get(last + 1))) {
      expected.add(withoutComment(lines.get(++last)).strip());
    }
    if (expected.isEmpty()) {
      throw new IllegalArgumentException(
          "line "
              + (at + 1)
              + ": expected effects are missing; write '> nothing' if there are none");
    }
    List<String> actual = actual(world, input);
    List<String> wanted = expected.stream().map(line -> normalize(world, line)).toList();
    if (actual.equals(wanted)) {
      rewritten.addAll(lines.subList(at + 1, last + 1));
    } else {
      rewritten.addAll(actual);
      differences.add(
          "line "
              + (at + 1)
              + ": "
              + text
              + "\n  expected\n    "
              + String.join("\n    ", wanted)
              + "\n  but got\n    "
              + String.join("\n    ", actual));
    }
    return last;
  }

  private static boolean isExpectation(String line) {
    return line.startsWith(">") || line.startsWith("!");
  }

  private List<String> actual(ScenarioCoreHarness world, Input input) {
    try {
      List<String> actual = new ArrayList<>();
      for (Effect effect : world.step(input)) {
        actual.add("> " + RecordText.write(world.relative(effect)));
      }
      return actual.isEmpty() ? List.of("> nothing") : actual;
    } catch (InvariantViolation e) {
      return List.of("! " + e.invariant());
    }
  }

  /// Expands an expected line, which may omit default values, to its canonical form.
  private String normalize(ScenarioCoreHarness world, String line) {
    String text = line.substring(1).strip();
    if (line.startsWith("!") || text.equals("nothing")) {
      return line.charAt(0) + " " + text;
    }
    Effect effect = world.effect(text);
    outputs.add(effect);
    return "> " + RecordText.write(effect);
  }

  private void check(int at, ScenarioCoreHarness world, String text) {
    String status = RecordText.write(world.status()) + " ";
    for (String part : text.contains("{") ? new String[] {text} : text.split(" ", -1)) {
      String full = ScenarioCoreHarness.withPeers(part);
      // An expectation may omit a record's trailing components.
      boolean holds =
          part.contains("{")
              ? status.contains(full) || status.contains(full.replaceFirst("}$", " "))
              : status.contains(" " + full + " ");
      if (!holds) {
        differences.add("line " + (at + 1) + ": status is not " + part + " but " + status);
      }
    }
  }
}
