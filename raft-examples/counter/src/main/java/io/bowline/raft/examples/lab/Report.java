package io.bowline.raft.examples.lab;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Parsed {@code name=value} pairs: the status line or the arguments of a child process. */
public record Report(Map<String, String> values) {
  /** Parses a line of space-separated pairs. */
  public static Report parse(String line) {
    return of(List.of(line.trim().split(" ", -1)));
  }

  /** Parses one pair per list element. Values may contain spaces. */
  public static Report of(List<String> pairs) {
    Map<String, String> values = new LinkedHashMap<>();
    for (String pair : pairs) {
      int at = pair.indexOf('=');
      if (at > 0) {
        values.put(pair.substring(0, at), pair.substring(at + 1));
      }
    }
    return new Report(values);
  }

  /** Returns the named value, or an empty string if it is absent. */
  public String text(String name) {
    return values.getOrDefault(name, "");
  }

  /** Returns the named value as a number, or 0 if it is absent. */
  public long number(String name) {
    return Long.parseLong(values.getOrDefault(name, "0"));
  }

  /** Returns whether the named value is {@code true}. */
  public boolean flag(String name) {
    return Boolean.parseBoolean(text(name));
  }

  /** Returns whether the node reports itself as leader. */
  public boolean isLeader() {
    return text("role").equals("LEADER");
  }
}
