package io.bowline.raft.spring;

import java.util.Map;

/// Supplies the `bowline` health indicator's state. Thread-safe, and never blocks.
interface HealthSource {
  boolean isServing();

  Map<String, Object> details();
}
