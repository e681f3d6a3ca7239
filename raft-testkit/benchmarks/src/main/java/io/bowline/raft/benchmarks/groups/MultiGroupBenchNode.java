package io.bowline.raft.benchmarks.groups;

import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.GroupFactory;
import io.bowline.raft.GroupsOutcome;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.benchmarks.cluster.BenchNode;
import io.bowline.raft.benchmarks.cluster.CommandCounter;
import io.bowline.raft.benchmarks.measure.CountingDisk;
import io.bowline.raft.benchmarks.measure.MemoryStats;
import io.bowline.raft.benchmarks.measure.ResourceCounts;
import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.fixtures.NodeArguments;
import io.bowline.raft.fixtures.ParentLink;
import io.bowline.raft.fixtures.Report;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.StorageOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/// A benchmark server process that hosts many Raft groups. It takes the [NodeArguments], the number
/// of groups, and three Boolean arguments: shared (the groups share one write-ahead log), balanced
/// (leaders are spread evenly over the hosts) and resume (do not bootstrap).
final class MultiGroupBenchNode {
  private static final long SNAPSHOT_EVERY_BYTES = 16 << 20;
  private static final int CONCURRENT_CREATIONS = 16;

  private final RaftHost host;
  private final SerialFsyncDisk disk;
  private final CountingDisk counts;
  private final Set<GroupId> serving = ConcurrentHashMap.newKeySet();
  private final AtomicLong elections = new AtomicLong();

  private MultiGroupBenchNode(RaftHost host, SerialFsyncDisk disk, CountingDisk counts) {
    this.host = host;
    this.disk = disk;
    this.counts = counts;
  }

  static GroupId group(int number) {
    return GroupId.of("g" + number);
  }

  public static void main(String[] args) throws Exception {
    NodeArguments arguments = NodeArguments.parse(args);
    Report options = arguments.options();
    CountingDisk counts = new CountingDisk(new FileDisk());
    SerialFsyncDisk disk = new SerialFsyncDisk(counts);
    RaftHost.Builder builder =
        arguments.hostBuilder(BenchNode.CLUSTER).transport(arguments.newTransport()).disk(disk);
    try (RaftHost host = (options.flag("balanced") ? builder.balanceLeaders() : builder).open()) {
      MultiGroupBenchNode node = new MultiGroupBenchNode(host, disk, counts);
      Map<GroupId, Membership> groups = new TreeMap<>();
      IntStream.range(0, (int) options.number("groups"))
          .forEach(number -> groups.put(group(number), arguments.membership()));
      Path data = Files.createDirectories(arguments.data());
      node.open(data, groups, options.flag("shared"), options.flag("resume"));
      ParentLink.serve(node::handleCommand);
    }
  }

  private void open(Path data, Map<GroupId, Membership> groups, boolean isShared, boolean resume)
      throws RaftException {
    GroupFactory factory = (_, group) -> groupBuilder(group);
    StorageOptions options = StorageOptions.defaults();
    if (isShared && resume) {
      var _ =
          host.resumeDirectory(data, options, factory)
              .resumeAll(_ -> {})
              .thenAccept(
                  outcome -> System.err.println("groups opened; failures: " + outcome.problems()));
      return;
    }
    if (isShared) {
      GroupId first = group(0);
      Membership members = Objects.requireNonNull(groups.get(first));
      HostDirectory shared = host.directory(data, options, factory);
      var node = groupBuilder(first).storage(shared.place(first)).bootstrap(members);
      if (members.members().getFirst().id().equals(host.node())) {
        Queue<GroupId> others = new ConcurrentLinkedQueue<>(groups.keySet());
        others.remove(first);
        for (int i = 0; i < CONCURRENT_CREATIONS; i++) {
          Thread.startVirtualThread(() -> createAll(node.admin().groups(), others, members));
        }
      }
      return;
    }
    for (Map.Entry<GroupId, Membership> group : groups.entrySet()) {
      var builder = groupBuilder(group.getKey()).directory(data.resolve(group.getKey().value()));
      if (resume) {
        builder.resume();
      } else {
        builder.bootstrap(group.getValue());
      }
    }
  }

  /// Repeats a call that fails, because the other hosts may not run yet.
  private static void createAll(GroupAdmin admin, Queue<GroupId> groups, Membership members) {
    for (GroupId group = groups.poll(); group != null; group = groups.poll()) {
      GroupsOutcome<NodeId> outcome = admin.create(group, members).join();
      if (!outcome.isDone() && outcome.existing() == null) {
        System.err.println("cannot create " + group + " yet: " + outcome.problems());
        groups.add(group);
        Sleeper.seconds(0.1);
      }
    }
  }

  private GroupBuilder<byte[], Long> groupBuilder(GroupId group) {
    return host.group(group, new CommandCounter())
        .commands(CommandCounter.OPAQUE)
        .replies(Codec.int64())
        .snapshots(SnapshotConfig.defaults().withEveryLogBytes(SNAPSHOT_EVERY_BYTES))
        .listener(
            new RaftListener() {
              @Override
              public void healthChanged(boolean serves) {
                var _ = serves ? serving.add(group) : serving.remove(group);
              }

              @Override
              public void leadershipGained(long term) {
                elections.incrementAndGet();
              }
            });
  }

  private String handleCommand(String question) {
    switch (question) {
      case "slow", "fast" -> disk.setSlow(question.equals("slow"));
      case ResourceCounts.COMMAND -> {
        return ResourceCounts.report(counts);
      }
      case "heap" -> {
        return "heap=" + MemoryStats.liveHeapBytes();
      }
      case "close" -> {
        return "closed=" + (host.close(Duration.ofSeconds(30)) ? 1 : 0);
      }
      default -> {}
    }
    return "serving="
        + serving.size()
        + " leading="
        + host.groups().values().stream().filter(RaftNode::isLeader).count()
        + " elections="
        + elections;
  }
}
