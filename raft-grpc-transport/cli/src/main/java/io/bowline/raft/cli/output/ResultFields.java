package io.bowline.raft.cli.output;

import com.google.gson.Gson;
import io.bowline.raft.storage.Identity;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// The named values that make up a command's result, printed as text or as one line of JSON.
public final class ResultFields {
  private static final Gson GSON = new Gson();

  private final Map<String, Object> fields = new LinkedHashMap<>();

  /// Creates a command result whose first fields identify the data directory that the command
  /// worked on.
  public static ResultFields of(Identity identity) {
    return new ResultFields()
        .add("node", identity.node())
        .add("group", identity.group())
        .add("cluster", identity.cluster())
        .add("incarnation", identity.incarnation())
        .add("state", identity.founding().state().name().toLowerCase(Locale.ROOT));
  }

  public ResultFields add(String name, Object value) {
    boolean isPlain = value instanceof Number || value instanceof Boolean;
    fields.put(name, isPlain ? value : value.toString());
    return this;
  }

  /// Prints all fields on one line, as JSON or as text.
  public void printLine(boolean json) {
    if (json) {
      print(true);
    } else {
      List<String> pairs = new ArrayList<>();
      fields.forEach((name, value) -> pairs.add(name + " " + value));
      EscapingPrinter.println(String.join("  ", pairs));
    }
  }

  public void print(boolean json) {
    if (json) {
      EscapingPrinter.println(GSON.toJson(fields));
    } else {
      fields.forEach((name, value) ->
          EscapingPrinter.println(String.format(Locale.ROOT, "%-12s %s", name, value)));
    }
  }
}
