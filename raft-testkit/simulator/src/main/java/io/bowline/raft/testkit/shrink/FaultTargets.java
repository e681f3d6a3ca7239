package io.bowline.raft.testkit.shrink;

import io.bowline.raft.testkit.faults.FaultSchedule.Strike;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Finds the nodes and clients that a fault targets by parsing its text form.
final class FaultTargets {
  private static final Pattern NODE = Pattern.compile("[=,]n(\\d+)\\b");
  private static final Pattern CLIENT = Pattern.compile("\\bclient=(\\d+)\\b");

  private FaultTargets() {}

  /// Returns whether every node and client that the fault names exists in a cluster of this size.
  /// Nodes are numbered from 1, clients from 0.
  static boolean allWithin(Strike strike, int nodes, int clients) {
    String text = strike.toString();
    return highest(NODE, text) <= nodes && highest(CLIENT, text) < clients;
  }

  private static int highest(Pattern names, String text) {
    int highest = -1;
    Matcher found = names.matcher(text);
    while (found.find()) {
      highest = Math.max(highest, Integer.parseInt(found.group(1)));
    }
    return highest;
  }
}
