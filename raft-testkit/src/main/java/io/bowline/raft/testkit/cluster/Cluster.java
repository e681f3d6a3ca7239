package io.bowline.raft.testkit.cluster;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.checks.CheckedCallHistory;
import io.bowline.raft.testkit.checks.LeaderStepDownChecks;
import io.bowline.raft.testkit.checks.MessageCoverageRecorder;
import io.bowline.raft.testkit.checks.ProtocolChecks;
import io.bowline.raft.testkit.checks.ServiceRunContext;
import io.bowline.raft.testkit.checks.WireChecks;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.model.ReferenceLog;
import io.bowline.raft.testkit.checks.model.SessionModel;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.service.ForeignCode;
import io.bowline.raft.testkit.service.Ledger;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.simulation.Marks;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** The machines of a run: some nodes of one group, and clients behind them. */
public final class Cluster {
  /** Is told of each client's command that a node applies before anybody else has. */
  public interface Listener {
    void applied(int node, int client);
  }

  private static final long CENSUS_NANOS = 1_000_000_000L;

  private final Simulation simulation;
  private final SimulatedNetwork network;
  private final WireChecks wire;
  private final ProtocolChecks protocol;
  private final MessageCoverageRecorder messageMarks;
  private final CrashCoverageRecorder deaths = new CrashCoverageRecorder(this);
  private final List<SimulatedNode> nodes = new ArrayList<>();
  private final ServiceRunContext<?, ?> service;
  private final @Nullable ServiceRunContext<?, ?> neighbour;

  /** Of each group. */
  private final List<CheckedCallHistory<?, ?>> histories = new ArrayList<>();

  private final List<SimulatedClient<?, ?>> clients = new ArrayList<>();
  private final List<SimulatedClient<?, ?>> neighbourClients = new ArrayList<>();
  private final int machines;

  private boolean healed;
  private final FaultFreePhases calm;

  private final MembershipOperators operators;
  private @Nullable Listener listener;

  public Cluster(Simulation simulation, ClusterSettings settings, Served<?, ?> application) {
    this.simulation = simulation;
    int asking = settings.clients().size() + (settings.neighbour() ? 1 : 0);
    this.machines = settings.nodes().size() + asking;
    this.service = new ServiceRunContext<>(simulation, application, Names.GROUP);
    this.neighbour =
        settings.neighbour()
            ? new ServiceRunContext<>(simulation, new Ledger(), Names.NEIGHBOUR)
            : null;
    histories.add(service.history());
    if (neighbour != null) {
      histories.add(neighbour.history());
    }
    this.network = new SimulatedNetwork(simulation, settings.network(), machines);
    this.wire = new WireChecks(simulation, settings.nodes().size());
    ConfiguredNodeLimits[] bounds =
        settings.nodes().stream().map(NodeSettings::bounds).toArray(ConfiguredNodeLimits[]::new);
    this.protocol = new ProtocolChecks(simulation, wire, bounds);
    protocol.foundings().founders(settings.founders());
    protocol.sessions(new SessionModel(settings.group(), service.ghost()));
    this.calm = new FaultFreePhases(this, settings);
    LeaderStepDownChecks contact = new LeaderStepDownChecks(simulation, protocol, bounds);
    WireObservers.add(this, contact, bounds);
    this.operators = new MembershipOperators(this, contact, bounds);
    calm.holdToServing();
    for (CheckedCallHistory<?, ?> calls : histories) {
      calls.still().nodes(bounds.length);
      calls
          .modes()
          .leasesAre(() -> protocol.members().settings(settings.group()).leaseBoundNanos() > 0);
    }
    this.messageMarks =
        new MessageCoverageRecorder(simulation.marks(), protocol, settings.nodes().size());
    network.observe(messageMarks);

    for (int slot = 0; slot < settings.nodes().size(); slot++) {
      network.listen(Names.address(slot), slot);
      network.listen(Names.alias(slot), slot);
      nodes.add(new SimulatedNode(this, slot, settings.nodes().get(slot), settings.initial()));
    }
    if (settings.onlyCommands()) {
      history().questions().onlyCommands();
    }
    for (ClientSettings client : settings.clients()) {
      int slot = nodes.size() + clients.size();
      clients.add(new SimulatedClient<>(this, service, slot, client));
    }
    if (neighbour != null) {
      ClientSettings steady = ClientSettings.steady(simulation.random("steady client"));
      neighbourClients.add(new SimulatedClient<>(this, neighbour, machines - 1, steady));
    }
  }

  public Simulation simulation() {
    return simulation;
  }

  public SimulatedNetwork network() {
    return network;
  }

  /** The application in this run. */
  public ServiceRunContext<?, ?> service() {
    return service;
  }

  /** What the second group of each host runs; {@code null} if there is none. */
  public @Nullable ServiceRunContext<?, ?> neighbour() {
    return neighbour;
  }

  public ReferenceLog<?, ?> ghost() {
    return service.ghost();
  }

  /** What clients asked and were answered. */
  public CheckedCallHistory<?, ?> history() {
    return service.history();
  }

  public List<SimulatedClient<?, ?>> clients() {
    return clients;
  }

  public WireChecks wire() {
    return wire;
  }

  /** The ghost of the group, outside all nodes. */
  public ProtocolChecks protocol() {
    return protocol;
  }

  /** Who changes its membership. */
  public MembershipOperators operators() {
    return operators;
  }

  /** How many machines are for nodes, members or not. */
  public int size() {
    return nodes.size();
  }

  /** How many machines: nodes and clients. */
  public int machines() {
    return machines;
  }

  public SimulatedNode node(int slot) {
    return nodes.get(slot);
  }

  public List<SimulatedNode> nodes() {
    return nodes;
  }

  /** The id of the node in that slot. */
  public NodeId id(int slot) {
    return Names.id(slot);
  }

  public boolean has(NodeId id) {
    return nodes.stream().anyMatch(node -> id(node.slot()).equals(id));
  }

  public int slot(NodeId id) {
    if (!has(id)) {
      throw new IllegalArgumentException("no node " + id);
    }
    return Names.slot(id);
  }

  /** Who led last, as the wire shows; negative if nobody has. */
  public int leaderSlot() {
    return wire.newestLeader();
  }

  /** Starts all nodes and clients. */
  public void start() {
    nodes.forEach(SimulatedNode::start);
    clients.forEach(SimulatedClient::start);
    neighbourClients.forEach(SimulatedClient::start);
    census();
  }

  private void census() {
    nodes.forEach(SimulatedNode::census);
    histories.forEach(CheckedCallHistory::census);
    operators.checks().census();
    simulation.world(simulation.now() + CENSUS_NANOS, -1, "census", this::census);
  }

  // What faults do; nothing any more when everything is healed, whatever a storm still has to do.

  public void crash(int slot) {
    if (isQuiet()) {
      return;
    }
    nodes.get(slot).crash();
  }

  public void powerCut(int slot, double survival) {
    powerCut(slot, survival, 0);
  }

  /** The same, with neighbours of what was being written spoilt with that probability. */
  public void powerCut(int slot, double survival, double spoilt) {
    if (isQuiet()) {
      return;
    }
    nodes.get(slot).powerCut(survival, spoilt);
  }

  public void powerCutOfAll(double survival) {
    if (isQuiet()) {
      return;
    }
    nodes.forEach(node -> node.powerCut(survival, 0));
    simulation.marks().cutsOfAll += size() > 1 ? 1 : 0;
  }

  public void restart(int slot) {
    nodes.get(slot).start();
  }

  public void arm(int slot, int changes, double survival) {
    if (!isQuiet()) {
      nodes.get(slot).armed().arm(changes, survival);
    }
  }

  public void disarm(int slot) {
    nodes.get(slot).armed().disarm();
    if (!healed) { // what was left broken then stays so
      restart(slot);
    }
  }

  public void pause(int slot, long nanos) {
    if (!isQuiet()) {
      nodes.get(slot).standstill().pause(nanos);
    }
  }

  /** The clock stands and the processes run; what they wait for by it waits longer. */
  public void standClock(int slot, long nanos) {
    if (!isQuiet()) {
      simulation.marks().hit(NodeCoverage.LEADER_CLOCK_STOOD);
      suspendClock(slot, nanos);
      histories.forEach(calls -> calls.still().clockStands(slot, nanos));
    }
  }

  /** It is outside the bound of clocks: leases and ages by it are not judged for a while. */
  public void suspendClock(int slot, long nanos) {
    nodes.get(slot).clock().suspend(nanos, simulation.now());
    histories.forEach(calls -> calls.still().clockStandsUntil(slot, simulation.now() + nanos));
    protocol.promises().clockStands(slot, simulation.now() + nanos);
  }

  /** That machine stands still for so long, or whoever waits there is told so much later. */
  void frozen(int slot, long nanos) {
    histories.forEach(calls -> calls.still().frozen(slot, nanos));
  }

  /** The process is gone: nobody there waits for calls any more. */
  void abandoned(int slot) {
    histories.forEach(calls -> calls.abandoned(slot));
  }

  /** Foreign code on that machine does something else than it should. */
  public void foreign(int slot, Consumer<ForeignCode> does) {
    if (!isQuiet()) {
      does.accept(nodes.get(slot).foreign());
    }
  }

  /** It does again what it should, and a node that has ended because of it is started. */
  public void behaves(int slot) {
    nodes.get(slot).foreign().behaves();
    restart(slot);
  }

  public void stop(SimulatedNode node) {
    if (!isQuiet()) {
      node.stop();
    }
  }

  /** Whom to tell, or nobody any more. */
  public void onApplied(@Nullable Listener told) {
    listener = told;
  }

  /** A node has applied that call's command first, and has answered nobody yet. */
  void applied(int node, int asker) {
    int client = asker - nodes.size();
    if (listener != null && !isQuiet() && client >= 0) {
      listener.applied(node, client);
    }
  }

  /**
   * Whether no directory is complete yet, so that this one may be lost: nobody has acknowledged
   * anything.
   */
  public boolean isBeingFounded(int slot) {
    return !isQuiet()
        && neighbour == null // how far its founding is, is not known here
        && nodes.get(slot).lives() > 0
        && protocol.foundings().mayLose(slot);
  }

  /** Whether a quorum stands without this disk too, and it is whole. */
  public boolean maySpoil(int slot) {
    // what the neighbours hold is in no budget
    return !isQuiet() && neighbour == null && protocol.budget().maySpoil(slot);
  }

  /** Adds what was counted elsewhere. */
  public void countMarks() {
    Marks marks = simulation.marks();
    history().countMarks(marks);
    network.counts().countMarks(marks);
    for (SimulatedNode node : nodes) {
      node.disk().counts().countMarks(marks);
    }
  }

  /** Who died when, and whether all of them did at once. */
  public CrashCoverageRecorder deaths() {
    return deaths;
  }

  /** Whether faults are over, and nothing strikes any more. */
  public boolean isHealed() {
    return healed;
  }

  /** When nothing is wrong for a while. */
  public FaultFreePhases calm() {
    return calm;
  }

  private boolean isQuiet() {
    return healed || calm.isQuiet();
  }

  boolean isCandidate(int slot) {
    return messageMarks.isCandidate(slot);
  }

  public void stall(int slot, long nanos) {
    if (!isQuiet()) {
      nodes.get(slot).standstill().stall(nanos);
    }
  }

  /** Everything is whole again and every node is up. */
  public void heal() {
    simulation.marks().hit(NodeCoverage.HEALED_FULLY);
    heal(slot -> true, new Prng(0));
  }

  /**
   * Part of it is whole again, and the other nodes stay down or cut off for good.
   *
   * @param isCore whether the node in a slot is made whole
   */
  public void heal(IntPredicate isCore, Prng random) {
    healed = true;
    calm.end();
    network.heal();
    network.settings(NetworkSettings.calm());
    for (SimulatedNode node : nodes) {
      if (isCore.test(node.slot())) {
        node.heal();
      } else {
        LastingFault.draw(random).strike(node, network, machines);
      }
    }
  }
}
