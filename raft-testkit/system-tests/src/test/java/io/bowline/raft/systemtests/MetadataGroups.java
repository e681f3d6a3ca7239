package io.bowline.raft.systemtests;

import static io.bowline.raft.systemtests.ChaosMonitor.unless;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.recipes.MetadataApi;
import io.bowline.raft.examples.recipes.MetadataApi.Command;
import io.bowline.raft.examples.recipes.MetadataApi.Put;
import io.bowline.raft.examples.recipes.MetadataApi.Result;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/// Replaces the oldest of a few placed groups in each episode, and writes to them. A call that a
/// fault defeats is repeated, as the manual says. A live group must keep its acknowledged writes,
/// and a destroyed group must never return on any host.
final class MetadataGroups {
  private static final int LIVE_GROUPS = 2;

  private static final class Group {
    final String name;
    final List<String> acknowledgedKeys = new ArrayList<>();
    FoundingId bootstrapId;

    Group(String name) {
      this.name = name;
    }
  }

  private final MetadataCluster cluster;
  private final ChaosMonitor monitor;

  /// Oldest first.
  private final Deque<Group> live = new ArrayDeque<>();

  private final List<String> destroyed = new ArrayList<>();

  // The groups whose call has begun and is not done, or null.
  private Group creating;
  private Group destroying;

  private boolean hasChangedInEpisode;
  private int serial;

  MetadataGroups(MetadataCluster cluster, ChaosMonitor monitor) {
    this.cluster = cluster;
    this.monitor = monitor;
  }

  void createFirstGroups() throws IOException, InterruptedException {
    while (live.size() < LIVE_GROUPS) {
      creating = new Group("tenant-" + ++serial);
      finishChanges(MetadataCluster.LONG_LIVED_HOST);
    }
  }

  /// Makes one attempt at each call, on a host that runs, and at a write to each group.
  void changeDuringFaults(int host) throws InterruptedException {
    if (!hasChangedInEpisode) {
      hasChangedInEpisode = true;
      creating = new Group("tenant-" + ++serial);
      destroying = live.remove();
      cluster.removeGroup(destroying.name);
    }
    attemptChanges(host, /* isDuringFaults= */ true);
    for (Group group : live) {
      write(group);
    }
  }

  /// Completes the calls, and writes to each group. All faults must have ended.
  void finishChanges(int host) throws IOException, InterruptedException {
    hasChangedInEpisode = false;
    monitor.await(
        "groups to be created and destroyed",
        () -> attemptChanges(host, /* isDuringFaults= */ false));
    for (Group group : live) {
      monitor.await("a write to group " + group.name, () -> write(group));
    }
  }

  private Optional<String> attemptChanges(int host, boolean isDuringFaults) {
    if (creating != null && cluster.call(host, "create " + creating.name).isEmpty()) {
      monitor.count("groups created");
      monitor.count("groups created during faults", isDuringFaults ? 1 : 0);
      cluster.addGroup(creating.name);
      live.add(creating);
      creating = null;
    }
    if (destroying != null
        && cluster
            .call(host, "destroy " + destroying.name + " " + destroying.bootstrapId)
            .isEmpty()) {
      monitor.count("groups destroyed");
      monitor.count("groups destroyed during faults", isDuringFaults ? 1 : 0);
      destroyed.add(destroying.name);
      destroying = null;
    }
    return unless(creating == null && destroying == null, "see the last answers");
  }

  private Optional<String> write(Group group) throws InterruptedException {
    String key = "key-" + ++serial;
    try (RaftClient<Command, Result> client =
        cluster.clientBuilder(group.name).timeout(MetadataHost.SHORT_TIMEOUT).open()) {
      Outcome<Result> outcome = client.submitAndWait(new Put(key, group.name));
      if (outcome instanceof Outcome.Committed<Result> committed) {
        group.acknowledgedKeys.add(key);
        group.bootstrapId = committed.founding();
      }
      return unless(outcome.hasReply(), outcome);
    }
  }

  /// Checks the live and the destroyed groups. The cluster must be healthy.
  void verify() throws IOException, InterruptedException {
    for (Group group : live) {
      try (RaftClient<Command, Result> client = cluster.clientBuilder(group.name).open()) {
        for (String key : group.acknowledgedKeys) {
          assertThat(client.readAndWait(MetadataApi.GET, key).orElseThrow().value())
              .as("%s in group %s", key, group.name)
              .isEqualTo(group.name);
          monitor.count("writes read back from created groups");
        }
      }
      cluster.requireEqualStates(group.name);
    }
    for (int host = 0; host < cluster.size(); host++) {
      assertThat(cluster.ask(host, "stored-groups").split(" ", -1))
          .as("groups on %s", cluster.name(host))
          .noneMatch(destroyed::contains);
      for (String group : destroyed) {
        assertThat(MetadataHost.databaseDirectory(cluster.data(host), group)).doesNotExist();
      }
    }
  }
}
