package io.bowline.raft.testkit.cluster;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Prng;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The parts of a cluster.
 *
 * @param network between its machines
 * @param nodes one for each node
 * @param clients one for each client
 * @param group what is the same for all replicas
 * @param onlyCommands nobody asks a query: reads arm the timers that proposals need, and confirm
 *     what they wait for
 * @param neighbour each host serves a second group, with a load of its own
 * @param spares so many of the last nodes found nothing: their machines wait for an operator
 */
public record ClusterSettings(
    NetworkSettings network,
    List<NodeSettings> nodes,
    List<ClientSettings> clients,
    GroupSettings group,
    boolean onlyCommands,
    boolean neighbour,
    int spares) {
  /** Most voters that a run can begin with. */
  public static final int MAX_NODES = 7;

  /** Most clients that a run can have. */
  public static final int MAX_CLIENTS = 16;

  /** Of a group that all nodes found. */
  public ClusterSettings(
      NetworkSettings network,
      List<NodeSettings> nodes,
      List<ClientSettings> clients,
      GroupSettings group,
      boolean onlyCommands,
      boolean neighbour) {
    this(network, nodes, clients, group, onlyCommands, neighbour, 0);
  }

  /** How many of the first nodes found the group. */
  public int founders() {
    return nodes.size() - spares;
  }

  /** The list that each founder is given. */
  Membership initial() {
    return new Membership(
        IntStream.range(0, founders())
            .mapToObj(slot -> Member.voter(Names.id(slot), Names.address(slot)))
            .toList(),
        group);
  }

  /** The same with these machines behind the others. */
  public ClusterSettings withSpares(List<NodeSettings> more) {
    List<NodeSettings> all = new ArrayList<>(nodes);
    all.addAll(more);
    return new ClusterSettings(
        network, all, clients, group, onlyCommands, neighbour, spares + more.size());
  }

  /** The same with one to three spare machines, in one seed of three. */
  public ClusterSettings withDrawnSpares(Prng random, int commandBytes) {
    List<NodeSettings> more = new ArrayList<>();
    for (int left = random.nextInt(3) == 0 ? 1 + random.nextInt(3) : 0; left > 0; left--) {
      more.add(NodeSettings.draw(random, commandBytes));
    }
    return withSpares(more);
  }

  /** Without faults of its own, for tests that strike themselves. */
  public static ClusterSettings calm(int nodes, int clients) {
    List<NodeSettings> all = new ArrayList<>();
    for (int i = 0; i < nodes; i++) {
      all.add(NodeSettings.calm());
    }
    List<ClientSettings> asking = new ArrayList<>();
    for (int i = 0; i < clients; i++) {
      asking.add(ClientSettings.calm());
    }
    return new ClusterSettings(
        NetworkSettings.calm(), all, asking, GroupSettings.defaults(), false, false);
  }

  /**
   * By the seed; in half of the seeds each node is configured differently, for nothing node-local
   * may decide what apply does.
   *
   * @param clients how many; 0 lets the seed draw
   * @param commandBytes no command of the application is larger
   */
  public static ClusterSettings draw(Prng random, int nodes, int clients, int commandBytes) {
    boolean alike = random.nextBoolean();
    NodeSettings first = NodeSettings.draw(random, commandBytes);
    List<NodeSettings> all = new ArrayList<>();
    for (int i = 0; i < nodes; i++) {
      NodeSettings own = NodeSettings.draw(random, commandBytes);
      all.add(alike ? first : own);
    }
    NetworkSettings network = NetworkSettings.draw(random);
    List<ClientSettings> asking = new ArrayList<>();
    int drawn = random.nextInt(4) == 0 ? 1 + random.nextInt(MAX_CLIENTS) : 1 + random.nextInt(4);
    for (int i = clients == 0 ? drawn : clients; i > 0; i--) {
      asking.add(ClientSettings.draw(random));
    }
    GroupSettings group = random.nextBoolean() ? GroupSettings.defaults() : tightSessions(random);
    boolean onlyCommands = random.split("only commands").nextInt(8) == 0;
    boolean neighbour = random.split("neighbour").nextInt(8) == 0;
    Prng leases = random.split("leases");
    return new ClusterSettings(
        network,
        all,
        asking,
        leases.nextInt(3) == 0 ? withLeases(group, leases) : group,
        onlyCommands,
        neighbour);
  }

  /** With a bound of leases below or above the election timeouts. */
  static GroupSettings withLeases(GroupSettings group, Prng random) {
    return withLeases(group, random.logUniform(200_000_000L, 2_000_000_000L));
  }

  /** With that bound of leases. */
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

  /** So few, so short-lived and with so little room that clients lose theirs. */
  static GroupSettings tightSessions(Prng random) {
    GroupSettings usual = GroupSettings.defaults();
    return new GroupSettings(
        random.logUniform(2_000_000_000L, 60_000_000_000L),
        1 + random.nextInt(6),
        16 + random.nextInt(64),
        random.split("reply bytes").logUniform(1_024, 1 << 20),
        usual.leaseBoundNanos(),
        usual.featureLevel());
  }
}
