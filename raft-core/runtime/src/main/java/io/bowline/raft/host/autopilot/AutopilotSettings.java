package io.bowline.raft.host.autopilot;

import io.bowline.raft.model.Membership;
import io.bowline.raft.model.internal.Problems;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The values of an `AutopilotConfig`, which documents them.
public record AutopilotSettings(
    String sourceName,
    Callable<String> source,
    int voters,
    int featureLevel,
    boolean bootstrap,
    Duration dropAfter) {

  /// Validates the settings. Returns the first list of hosts, or null if that is invalid.
  public @Nullable HostList check(Problems problems) {
    if (voters != 0) {
      problems.within("autopilot voters", voters, HostList.MIN_HOSTS, HostList.MAX_HOSTS);
    }
    if (featureLevel != 0) {
      problems.within("autopilot featureLevel", featureLevel, 1, Membership.FEATURE_LEVEL);
    }
    problems.within("autopilot dropAfter", dropAfter, Duration.ofSeconds(1), Duration.ofDays(365));
    try {
      return read();
    } catch (IllegalArgumentException e) {
      problems.unless(false, "%s", e.getMessage());
      return null;
    }
  }

  /// Reads the list. Blocks, and throws [IllegalArgumentException] if there is no valid one.
  HostList read() {
    return new HostList(HostList.parse(sourceName, readText()), voters, featureLevel);
  }

  /// Like [#read()], but also reports the entries that look wrong.
  HostList read(Consumer<String> warnings) {
    return new HostList(HostList.parse(sourceName, readText(), warnings), voters, featureLevel);
  }

  private String readText() {
    try {
      return source.call().replace("\uFEFF", "");
    } catch (Exception e) {
      throw new IllegalArgumentException("cannot read the list of hosts: " + e, e);
    }
  }
}
