package io.bowline.raft.testkit.engine;

import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;
import java.util.Locale;

/// A coverage point: a rare event that a campaign of a few thousand runs must reach at least once,
/// to show that the case was tested. Each area of the testkit declares its coverage points in an
/// enum.
public interface Mark {
  /// Returns the name of the enum constant.
  String name();

  /// Returns the categories of fault that a simulation must inject for this rare event to be
  /// likely.
  List<FaultArea> needs();

  /// Returns the name used in reports, in lower case with spaces.
  default String text() {
    return name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
