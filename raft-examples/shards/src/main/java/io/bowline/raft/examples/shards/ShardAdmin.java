package io.bowline.raft.examples.shards;

import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupsOutcome;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.grpc.proto.Wish;
import io.bowline.raft.grpc.proto.WishStep;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;

/// Adds hosts, and creates, moves and destroys shards. It works from any host, and every call is
/// safe to retry. Under autopilot, the list of hosts does the adding and moving instead.
final class ShardAdmin implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final long PAUSE_MILLIS = 50;

  private final Shards shards;
  private final GroupAdmin groups;
  private final boolean hasAutopilot;
  private final GrpcAdmin remote = GrpcAdmin.plaintext();

  ShardAdmin(Shards shards, ShardServer server) {
    this.shards = shards;
    this.groups = GroupAdmin.of(server.host, TIMEOUT);
    this.hasAutopilot = server.hasAutopilot;
  }

  /// Records a host's address in the replicated shard map.
  void announce(String id, String address) throws IOException, InterruptedException {
    shards.change(ShardMapStateMachine.Kind.HOST, id, List.of(address), 0, 0);
  }

  /// Adds a running host as a learner of the Raft group that replicates the shard map, so that it
  /// shares a group with every other host.
  void addHost(String id, String address) throws IOException, InterruptedException {
    if (!hasAutopilot) {
      changeMembership(
          ShardMapStateMachine.GROUP.value(),
          WishStep.newBuilder().setKind(WishStep.Kind.ADD_LEARNER).setId(id).setAddress(address));
    }
    announce(id, address);
  }

  /// Creates a shard with a replica on each of the given hosts, or where autopilot chooses. It
  /// serves no keys until hash slots are moved to it.
  void createShard(String id, List<String> on) throws IOException, InterruptedException {
    GroupId group = GroupId.of(id);
    if (group.equals(ShardMapStateMachine.GROUP)) {
      throw new IllegalArgumentException("'" + id + "' names the shard map: choose another name");
    }
    ShardMap map = shards.refreshMap();
    GroupsOutcome<NodeId> outcome;
    if (hasAutopilot) {
      outcome = groups.create(group).join();
    } else {
      List<String> members = on.stream().map(host -> host + "=" + address(map, host)).toList();
      outcome = groups.create(group, Membership.parse(String.join(",", members))).join();
    }
    // Every other group is a shard, so one that exists comes from an earlier call for this shard.
    if (outcome.existing() == null) {
      require(outcome);
    }
    shards.change(ShardMapStateMachine.Kind.SHARD, id, on, 0, 0);
  }

  /// Moves a shard's replica from one host to another. The new replica catches up before it becomes
  /// a voter, and the old one is destroyed after it has left the membership.
  void moveReplica(String shard, String from, String to) throws IOException, InterruptedException {
    if (hasAutopilot) {
      throw new IllegalArgumentException("autopilot places the replicas: edit the list of hosts");
    }
    ShardMap map = shards.refreshMap();
    FoundingId bootstrapId = bootstrapId(map, shard);
    require(groups.join(GroupId.of(shard), NodeId.of(to)).join());
    changeMembership(
        shard,
        WishStep.newBuilder()
            .setKind(WishStep.Kind.REPLACE)
            .setOld(from)
            .setId(to)
            .setAddress(address(map, to)));
    List<String> hosts =
        map.shards().getOrDefault(shard, List.of()).stream()
            .map(host -> host.equals(from) ? to : host)
            .toList();
    shards.change(ShardMapStateMachine.Kind.SHARD, shard, hosts, 0, 0);
    require(groups.destroy(GroupId.of(shard), bootstrapId, List.of(NodeId.of(from))).join());
  }

  /// Destroys a shard that holds no hash slots. The shard is removed from the shard map first, so
  /// that no slot can move to it in the meantime.
  void destroyShard(String id) throws IOException, InterruptedException {
    ShardMap map = shards.refreshMap();
    FoundingId bootstrapId = bootstrapId(map, id);
    if (shards
        .change(ShardMapStateMachine.Kind.SHARD, id, List.of(), 0, 0)
        .shards()
        .containsKey(id)) {
      throw new IllegalArgumentException("shard '" + id + "' has slots: move them first");
    }
    Collection<String> on =
        hasAutopilot ? map.hosts().keySet() : map.shards().getOrDefault(id, List.of());
    require(
        groups.destroy(GroupId.of(id), bootstrapId, on.stream().map(NodeId::of).toList()).join());
  }

  private FoundingId bootstrapId(ShardMap map, String shard)
      throws IOException, InterruptedException {
    if (!map.shards().containsKey(shard)) {
      throw new IllegalArgumentException(
          "there is no shard '" + shard + "', only " + map.shards().keySet());
    }
    return shards.bootstrapId(shard);
  }

  private static String address(ShardMap map, String host) {
    String address = map.hosts().get(host);
    if (address == null) {
      throw new IllegalArgumentException("there is no host '" + host + "': add it first");
    }
    return address;
  }

  private static void require(GroupsOutcome<NodeId> outcome) throws IOException {
    if (!outcome.isDone()) {
      throw new IOException("the operation failed on these hosts: " + outcome.problems());
    }
  }

  /// Sends a membership change to each host in turn until the leader completes it.
  ///
  /// The request is conditional on the log index of the current membership, because only a
  /// conditional request succeeds when an earlier call has already made the change. The first
  /// attempt sends index 0, and learns the real index from the conflict reply.
  private void changeMembership(String group, WishStep.Builder step)
      throws IOException, InterruptedException {
    List<String> all = List.copyOf(shards.refreshMap().hosts().values());
    Wish.Builder change = Wish.newBuilder().addSteps(step).setAt(0);
    AdminRequest.Builder template =
        AdminRequest.newBuilder().setGroup(group).setWithinMillis(TIMEOUT.toMillis());
    String last = "";
    long end = System.nanoTime() + TIMEOUT.toNanos();
    for (int attempt = 0; System.nanoTime() - end < 0; attempt++) {
      try {
        AdminRequest request = template.setChange(change).build();
        AdminOutcome outcome =
            remote.ask(all.get(attempt % all.size()), request, TIMEOUT, _ -> {}).getOutcome();
        if (outcome.getKind() == AdminOutcome.Kind.DONE) {
          return;
        } else if (outcome.getReason().equals("CONFLICT")) {
          change.setAt(outcome.getIndex());
        }
        last = outcome.getReason().equals("NOT_LEADER") ? last : outcome.getMessage();
      } catch (IOException down) {
        last = String.valueOf(down.getMessage());
      }
      Thread.sleep(PAUSE_MILLIS);
    }
    throw new IOException("the members of '" + group + "' were not changed: " + last);
  }

  @Override
  public void close() {
    remote.close();
  }
}
