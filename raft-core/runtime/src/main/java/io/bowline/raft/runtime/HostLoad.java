package io.bowline.raft.runtime;

import io.bowline.raft.model.GroupId;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/// The groups of a host that can serve, and all log that it retains for absent members.
public record HostLoad(Set<GroupId> serving, AtomicLong retainedLogBytes) {
  boolean servesOtherThan(GroupId group) {
    return serving.size() > (serving.contains(group) ? 1 : 0);
  }
}
