package io.bowline.raft.testkit.cluster.settings;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// The configuration of a simulated cluster.
///
/// @param network network behaviour in the absence of faults
/// @param nodes the settings of each node
/// @param clients the settings of each client
/// @param group the settings shared by all replicas
/// @param onlyCommands whether to omit queries, whose timers and messages can mask a stalled
///   proposal
/// @param neighbour whether each host serves a second group with its own workload
/// @param spares how many of the last nodes skip bootstrap and wait for an operator to add them
/// @param age how long the cluster has been in service
/// @param hosts the storage layout and other settings of the hosts
public record ClusterSettings(
    NetworkSettings network,
    List<NodeSettings> nodes,
    List<ClientSettings> clients,
    GroupSettings group,
    boolean onlyCommands,
    boolean neighbour,
    int spares,
    ClusterAge age,
    HostSettings hosts) {
  /// Maximum number of initial voters.
  public static final int MAX_NODES = 7;

  /// Maximum number of clients.
  public static final int MAX_CLIENTS = 16;

  private static final long MIN_REPLY_BYTES = 1_024;

  /// Creates the settings of a new cluster without spare machines.
  public ClusterSettings(
      NetworkSettings network,
      List<NodeSettings> nodes,
      List<ClientSettings> clients,
      GroupSettings group,
      boolean onlyCommands,
      boolean neighbour) {
    this(
        network,
        nodes,
        clients,
        group,
        onlyCommands,
        neighbour,
        0,
        ClusterAge.NEW,
        HostSettings.defaults(StorageLayout.GROUP_DIRECTORY));
  }

  /// Returns the number of initial members, which occupy the first slots.
  public int initialMemberCount() {
    return nodes.size() - spares;
  }

  /// Returns the membership with which the initial members bootstrap.
  public Membership initialMembership() {
    return new Membership(
        IntStream.range(0, initialMemberCount())
            .mapToObj(slot -> Member.voter(Names.id(slot), Names.address(slot)))
            .toList(),
        group);
  }

  /// Returns a copy with the given spare machines appended.
  public ClusterSettings withSpares(List<NodeSettings> more) {
    List<NodeSettings> all = new ArrayList<>(nodes);
    all.addAll(more);
    return new ClusterSettings(
        network, all, clients, group, onlyCommands, neighbour, spares + more.size(), age, hosts);
  }

  /// Returns a copy with the given age. The application must support snapshots.
  public ClusterSettings withAge(ClusterAge other) {
    return new ClusterSettings(
        network, nodes, clients, group, onlyCommands, neighbour, spares, other, hosts);
  }

  /// Returns a copy whose group is bootstrapped at the given feature level.
  public ClusterSettings withFeatureLevel(int level) {
    GroupSettings other = group.withLevels(level, group.applicationLevel());
    return new ClusterSettings(
        network, nodes, clients, other, onlyCommands, neighbour, spares, age, hosts);
  }

  public ClusterSettings withHosts(HostSettings other) {
    return new ClusterSettings(
        network, nodes, clients, group, onlyCommands, neighbour, spares, age, other);
  }

  /// Returns these settings with, in one case out of three, one to three extra machines that an
  /// operator can add to the group later.
  public ClusterSettings withDrawnSpares(Prng random, int commandBytes) {
    List<NodeSettings> more = new ArrayList<>();
    for (int left = random.nextInt(3) == 0 ? 1 + random.nextInt(3) : 0; left > 0; left--) {
      more.add(NodeSettings.draw(random, commandBytes));
    }
    return withSpares(more);
  }

  /// Returns a copy under autopilot, with one group and two spare machines. Autopilot forms a group
  /// with the default settings, so only an aged cluster keeps its own. The load is light, because
  /// the runs are long.
  public ClusterSettings withAutopilot(Prng random, int commandBytes) {
    GroupSettings usual =
        GroupSettings.defaults().withLevels(group.featureLevel(), group.applicationLevel());
    List<ClientSettings> few =
        clients.stream().limit(2).map(_ -> ClientSettings.patient()).toList();
    return new ClusterSettings(
            network,
            nodes,
            few,
            age.isNew() ? usual : group,
            onlyCommands,
            false,
            0,
            age,
            hosts.withAutopilot())
        .withSpares(
            List.of(
                NodeSettings.draw(random, commandBytes), NodeSettings.draw(random, commandBytes)));
  }

  /// Returns a copy in which no limit or timeout can make a call fail. It keeps the numbers of
  /// nodes and clients and the feature level.
  ///
  /// @param snapshotLogBytes the log growth between snapshots, or 0 for a random one on each node
  public ClusterSettings withGenerousLimits(Prng random, long snapshotLogBytes) {
    GroupSettings usual =
        GroupSettings.defaults().withLevels(group.featureLevel(), group.applicationLevel());
    return new ClusterSettings(
        new NetworkSettings(
            random.nextBoolean(), 250_000, random.logUniform(250_000, 5_000_000), 16 << 20),
        nodes.stream().map(_ -> NodeSettings.drawGenerous(random, snapshotLogBytes)).toList(),
        clients.stream().map(_ -> ClientSettings.patient()).toList(),
        random.nextBoolean() ? withLeases(usual, random) : usual,
        false,
        false,
        spares,
        age,
        hosts);
  }

  /// Returns fixed, benign settings for tests that inject their own faults.
  public static ClusterSettings faultFree(int nodes, int clients) {
    List<NodeSettings> all = new ArrayList<>();
    for (int i = 0; i < nodes; i++) {
      all.add(NodeSettings.faultFree());
    }
    List<ClientSettings> clientSettings = new ArrayList<>();
    for (int i = 0; i < clients; i++) {
      clientSettings.add(ClientSettings.faultFree());
    }
    return new ClusterSettings(
        NetworkSettings.faultFree(), all, clientSettings, GroupSettings.defaults(), false, false);
  }

  /// Draws random settings. In half of the seeds the nodes are configured differently, to check
  /// that local settings never affect the result of applying an entry.
  ///
  /// @param clients the number of clients, or 0 for a random number
  /// @param commandBytes the size of the application's largest command
  public static ClusterSettings draw(Prng random, int nodes, int clients, int commandBytes) {
    boolean uniform = random.nextBoolean();
    NodeSettings first = NodeSettings.draw(random, commandBytes);
    List<NodeSettings> all = new ArrayList<>();
    for (int i = 0; i < nodes; i++) {
      NodeSettings own = NodeSettings.draw(random, commandBytes);
      all.add(uniform ? first : own);
    }
    NetworkSettings network = NetworkSettings.draw(random);
    List<ClientSettings> clientSettings = new ArrayList<>();
    int drawn = random.nextInt(4) == 0 ? 1 + random.nextInt(MAX_CLIENTS) : 1 + random.nextInt(4);
    for (int i = clients == 0 ? drawn : clients; i > 0; i--) {
      clientSettings.add(ClientSettings.draw(random));
    }
    GroupSettings group = random.nextBoolean() ? GroupSettings.defaults() : tightSessions(random);
    Prng replyCache = random.split("full reply cache");
    if (replyCache.nextInt(6) == 0) {
      group = tightSessions(replyCache, MIN_REPLY_BYTES);
      clientSettings.set(0, ClientSettings.pipelining());
    }
    int featureLevel = drawFeatureLevel(random.split("feature level"));
    group = group.withLevels(featureLevel, group.applicationLevel());
    boolean onlyCommands = random.split("only commands").nextInt(8) == 0;
    boolean neighbour = random.split("neighbour").nextInt(8) == 0;
    Prng leases = random.split("leases");
    return new ClusterSettings(
        network,
        all,
        clientSettings,
        leases.nextInt(3) == 0 ? withLeases(group, leases) : group,
        onlyCommands,
        neighbour);
  }

  /// Draws a level. The protocol and the storage treat all levels from 3 on alike, so the highest
  /// one stands for them.
  public static int drawFeatureLevel(Prng random) {
    return List.of(1, 2, Membership.FEATURE_LEVEL).get(random.nextInt(3));
  }

  /// Enables leader leases with a random maximum duration, which may be shorter or longer than the
  /// election timeouts.
  public static GroupSettings withLeases(GroupSettings group, Prng random) {
    return withLeases(group, random.logUniform(200_000_000L, 2_000_000_000L));
  }

  /// Returns a copy of `group` with the given maximum duration of a leader lease.
  public static GroupSettings withLeases(GroupSettings group, long boundNanos) {
    return new GroupSettings(
        group.sessionLifetimeNanos(),
        group.maxSessions(),
        group.maxRepliesPerSession(),
        group.maxReplyBytes(),
        boundNanos,
        group.featureLevel(),
        group.applicationLevel());
  }

  /// Draws session limits low enough that clients lose their sessions.
  public static GroupSettings tightSessions(Prng random) {
    return tightSessions(random, random.split("reply bytes").logUniform(MIN_REPLY_BYTES, 1 << 20));
  }

  private static GroupSettings tightSessions(Prng random, long maxReplyBytes) {
    GroupSettings usual = GroupSettings.defaults();
    return new GroupSettings(
        random.logUniform(2_000_000_000L, 60_000_000_000L),
        1 + random.nextInt(6),
        16 + random.nextInt(64),
        maxReplyBytes,
        usual.leaseBoundNanos(),
        usual.featureLevel(),
        1);
  }

  /// Draws a number of voters, weighted towards the sizes that are common in production.
  public static int drawSize(Simulation simulation) {
    int[] sizes = {1, 2, 3, 3, 3, 3, 3, 3, 4, 5, 5, 5, 5, 6, 7, 7};
    return sizes[simulation.random("voters").nextInt(sizes.length)];
  }
}
