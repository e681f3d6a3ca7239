package io.bowline.raft.host;

import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.threads.ThreadDeaths;
import java.util.List;

/// Decides whether a restart would cure a host. The probe computes the answer, because a thread
/// that has run out of memory may be unable to notify anyone. Thread-safe.
public final class HostLiveness {
  private final OpenGroups groups;
  private final int earlierThreadDeaths = ThreadDeaths.count();

  public HostLiveness(OpenGroups groups) {
    this.groups = groups;
  }

  public boolean needsRestart() {
    List<NodeRuntime> outOfMemory =
        groups.replicas().stream()
            .map(OpenGroups.Replica::runtime)
            .filter(NodeRuntime::hasRunOutOfMemory)
            .toList();
    // An entry that exhausts the heap at every start can also stop other groups and threads, so
    // those failures must not cause a crash loop either.
    return outOfMemory.stream().allMatch(NodeRuntime::hasAppliedStartupLog)
        && (!outOfMemory.isEmpty() || ThreadDeaths.count() != earlierThreadDeaths);
  }
}
