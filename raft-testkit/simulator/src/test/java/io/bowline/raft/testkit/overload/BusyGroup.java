package io.bowline.raft.testkit.overload;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.runtime.exec.EnvironmentInjector;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.SimulatedClock;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/// Three real hosts and their clients in virtual time, limited by a [SlowDisk]. A request is the
/// size of the reply that it asks for.
final class BusyGroup {
  /// A session may cache 50 replies of this size.
  static final int LARGE_REPLY_BYTES = 64;

  /// What the disk writes in half of the longest client timeout, as the manual advises.
  static final long ADVISED_QUEUE_BYTES =
      5 * SlowDisk.ENTRIES_PER_SECOND * (Frame.HEADER_BYTES + SessionHeader.BYTES + Integer.BYTES);

  static final long DEFAULT_QUEUE_BYTES = RaftConfig.defaults().maxUncommittedBytes();

  private static final int MEMBERS = 3;
  private static final int MACHINES = 8;
  private static final Codec<Integer> REQUESTS =
      Codec.of(size -> ByteBuffer.allocate(4).putInt(size).array(), ByteBuffer::getInt);
  private static final Codec<Integer> REPLIES = Codec.of(byte[]::new, ByteBuffer::remaining);

  /// An entry has at least 64 bytes, so no follower gets more than the disk takes in one write.
  private static final int MAX_INFLIGHT_BYTES = 64 * SlowDisk.MAX_ENTRIES_PER_WRITE;

  final Simulation simulation;
  private final SimulatedNetwork network;
  private final List<Node> nodes = new ArrayList<>();
  private final RaftConfig config;
  private int machinesUsed = MEMBERS;

  /// Starts the group, and runs until it has elected a leader.
  BusyGroup(long seed, Duration fsync, long maxUncommittedBytes) {
    this(seed, fsync, maxUncommittedBytes, RaftConfig.defaults().proposalTimeout());
  }

  BusyGroup(long seed, Duration fsync, long maxUncommittedBytes, Duration proposalTimeout) {
    config =
        RaftConfig.builder()
            .maxBatchBytes(4 << 10)
            .maxInflightBytes(MAX_INFLIGHT_BYTES)
            .maxCommandBytes(1 << 10)
            .maxUncommittedBytes(maxUncommittedBytes)
            .proposalTimeout(proposalTimeout)
            .build();
    simulation = new Simulation(seed);
    network = new SimulatedNetwork(simulation, NetworkSettings.faultFree(), MACHINES);
    for (int slot = 0; slot < MEMBERS; slot++) {
      network.listen(Names.address(slot), slot);
      nodes.add(new Node(slot, new SlowDisk(simulation, fsync)));
      after(Duration.ZERO, nodes.get(slot)::start);
    }
    simulation.run(Duration.ofSeconds(8));
  }

  RaftClient<Integer, Integer> openClient(Duration timeout) {
    return clientBuilder(timeout).open();
  }

  RaftClientBuilder<Integer, Integer> clientBuilder(Duration timeout) {
    ProcessLifetime process = new ProcessLifetime(machinesUsed++, 1);
    return RaftClient.builder()
        .group(Names.GROUP)
        .commands(REQUESTS)
        .replies(REPLIES)
        .addresses(IntStream.range(0, MEMBERS).mapToObj(Names::address).toList())
        .transport(network.clientTransport(process))
        .environment(environment(process).forClient())
        .timeout(timeout);
  }

  /// Proposes on the leader's own node, or on any node if none leads.
  CompletableFuture<Outcome<Integer>> propose(int replyBytes) {
    Node leader =
        nodes.stream().filter(node -> node.raft.isLeader()).findFirst().orElse(nodes.getFirst());
    return leader.raft.propose(replyBytes);
  }

  void after(Duration delay, Runnable action) {
    simulation.world(simulation.now() + delay.toNanos(), -1, "", action);
  }

  void crashLeaderFor(Duration span) {
    nodes.stream().filter(node -> node.raft.isLeader()).forEach(node -> node.crashFor(span));
  }

  void crashFollowersFor(Duration span) {
    nodes.stream().filter(node -> !node.raft.isLeader()).forEach(node -> node.crashFor(span));
  }

  void stallDisksFor(Duration span) {
    nodes.forEach(node -> node.disk.stallFor(span));
  }

  void partitionClientsFor(Duration span) {
    blockClients(true);
    after(span, () -> blockClients(false));
  }

  private void blockClients(boolean isBlocked) {
    for (int client = MEMBERS; client < machinesUsed; client++) {
      for (int member = 0; member < MEMBERS; member++) {
        network.block(client, member, isBlocked);
        network.block(member, client, isBlocked);
      }
    }
  }

  private SimulatedEnvironment environment(ProcessLifetime process) {
    Prng random = simulation.random("process " + process.slot() + "." + process.number());
    return new SimulatedEnvironment(
        simulation,
        process,
        new SimulatedClock(0, 0),
        SimulatedDisk.standalone(random).mount(),
        random,
        0,
        0);
  }

  private static Membership membership() {
    Member[] voters = new Member[MEMBERS];
    for (int slot = 0; slot < MEMBERS; slot++) {
      voters[slot] = Member.voter(Names.id(slot), Names.address(slot));
    }
    GroupSettings usual = GroupSettings.defaults();
    return new Membership(
        Membership.of(voters).members(),
        new GroupSettings(
            usual.sessionLifetimeNanos(),
            usual.maxSessions(),
            usual.maxRepliesPerSession(),
            /* maxReplyBytes= */ 16L * 50 * LARGE_REPLY_BYTES,
            usual.leaseBoundNanos(),
            /* featureLevel= */ 3,
            1));
  }

  private final class Node {
    private final SlowDisk disk;
    private ProcessLifetime process;
    private RaftNode<Integer, Integer> raft;

    Node(int slot, SlowDisk disk) {
      this.disk = disk;
      this.process = new ProcessLifetime(slot, 0);
    }

    void start() {
      int slot = process.slot();
      process = new ProcessLifetime(slot, process.number() + 1);
      network.resetDeadConnections();
      var host =
          RaftHost.builder()
              .cluster(Names.CLUSTER)
              .node(Names.id(slot))
              .transport(network.transport(process, Names.address(slot)));
      EnvironmentInjector.inject(host, environment(process));
      try {
        var storage = disk.mount(process);
        var group =
            host.open()
                .group(Names.GROUP, new Echo())
                .commands(REQUESTS)
                .replies(REPLIES)
                .storage(storage)
                .config(config);
        raft = storage.exists() ? group.resume(membership()) : group.bootstrap(membership());
      } catch (RaftException | StorageException e) {
        throw new IllegalStateException(e);
      }
    }

    void crashFor(Duration span) {
      process.end();
      network.crashed(process);
      after(span, this::start);
    }
  }

  private static final class Echo implements StateMachine<Integer, Integer> {
    @Override
    public void apply(CommittedBatch<Integer, Integer> batch) {
      while (batch.next()) {
        batch.reply(batch.command());
      }
    }

    @Override
    public Integer query(Integer replyBytes) {
      return replyBytes;
    }
  }
}
