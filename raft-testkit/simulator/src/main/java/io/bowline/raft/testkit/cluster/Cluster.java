package io.bowline.raft.testkit.cluster;

import io.bowline.raft.RaftNode;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.calls.CheckedCallHistory;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.checks.coverage.NodeCoverage;
import io.bowline.raft.testkit.checks.leader.LeaderStepDownChecks;
import io.bowline.raft.testkit.checks.messages.MessageSafetyChecks;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.model.ReferenceLog;
import io.bowline.raft.testkit.checks.model.SessionModel;
import io.bowline.raft.testkit.checks.safety.MessageCoverageRecorder;
import io.bowline.raft.testkit.checks.safety.ProtocolChecks;
import io.bowline.raft.testkit.cluster.settings.ClientSettings;
import io.bowline.raft.testkit.cluster.settings.ClusterAge;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.cluster.settings.HostSettings;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.disk.DiskLayout;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.workload.ForeignCode;
import io.bowline.raft.testkit.workload.Ledger;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/// The simulated machines of one run, with their network and correctness checks.
///
/// Each machine is identified by an index called its slot: nodes come first, then clients. The
/// nodes serve one main group and, in some runs, a second "neighbour" group. Faults are injected
/// through the methods of this class.
///
/// Used only on the simulation thread.
public final class Cluster {
  /// Notified when a node is the first to apply a client's command.
  public interface Listener {
    void applied(int node, int client);
  }

  private static final long CHECK_INTERVAL_NANOS = 1_000_000_000L;

  private final Simulation simulation;
  private final SimulatedNetwork network;
  private final MessageSafetyChecks wire;
  private final ProtocolChecks protocol;
  private final MessageCoverageRecorder messageCoverage;
  private final CrashCoverageRecorder crashCoverage = new CrashCoverageRecorder(this);
  private final List<SimulatedNode> nodes = new ArrayList<>();
  private final ServiceRunContext<?, ?> service;
  private final @Nullable ServiceRunContext<?, ?> neighbour;
  private final ExternalCalls externalCalls;

  /// One call history per group.
  private final List<CheckedCallHistory<?, ?>> histories = new ArrayList<>();

  private final List<SimulatedClient<?, ?>> clients = new ArrayList<>();
  private final List<SimulatedClient<?, ?>> neighbourClients = new ArrayList<>();
  private final int machines;
  private final ClusterAge age;
  private final HostSettings hosts;
  private final DiskLayout layout;

  private boolean healed;
  private final FaultFreePhases faultFreePhases;

  private final MembershipOperators operators;
  private @Nullable Orchestrator autopilot;
  private @Nullable Listener listener;
  private @Nullable DateChecks dateChecks;
  private Consumer<RaftNode<?, ?>> openListener = _ -> {};

  public Cluster(Simulation simulation, ClusterSettings settings, Served<?, ?> application) {
    this(simulation, settings, application, _ -> {});
  }

  /// Lets `installer` write the machines' disks, before any operator examines them.
  public Cluster(
      Simulation simulation,
      ClusterSettings settings,
      Served<?, ?> application,
      Consumer<Cluster> installer) {
    this.simulation = simulation;
    this.age = settings.age();
    this.hosts = settings.hosts();
    this.layout = DiskLayout.of(hosts.layout());
    int clientCount = settings.clients().size() + (settings.neighbour() ? 1 : 0);
    this.machines = settings.nodes().size() + clientCount;
    this.service = new ServiceRunContext<>(simulation, application, Names.GROUP);
    this.externalCalls = new ExternalCalls(simulation, application);
    this.neighbour =
        settings.neighbour()
            ? new ServiceRunContext<>(simulation, new Ledger(), Names.NEIGHBOUR)
            : null;
    histories.add(service.history());
    if (neighbour != null) {
      histories.add(neighbour.history());
    }
    this.network = new SimulatedNetwork(simulation, settings.network(), machines);
    this.wire = new MessageSafetyChecks(simulation, settings.nodes().size());
    ConfiguredNodeLimits[] bounds =
        settings.nodes().stream().map(NodeSettings::bounds).toArray(ConfiguredNodeLimits[]::new);
    this.protocol = new ProtocolChecks(simulation, wire, bounds);
    protocol.bootstrap().setInitialMemberCount(settings.initialMemberCount());
    protocol.sessions(new SessionModel(settings.group(), service.referenceLog()));
    this.faultFreePhases = new FaultFreePhases(this, settings);
    LeaderStepDownChecks stepDownChecks = new LeaderStepDownChecks(simulation, protocol, bounds);
    MessageCheckInstaller.add(this, stepDownChecks, bounds);
    this.operators = new MembershipOperators(this, stepDownChecks, bounds);
    for (CheckedCallHistory<?, ?> calls : histories) {
      calls.pauses().nodes(bounds.length);
      calls
          .readModes()
          .setLeasesEnabled(
              () -> protocol.members().settings(settings.group()).leaseBoundNanos() > 0);
    }
    this.messageCoverage =
        new MessageCoverageRecorder(simulation.marks(), protocol, settings.nodes().size());
    network.observe(messageCoverage);
    if (hosts.rebuilds()) {
      network.observe((from, to, message) -> {
        if (message instanceof Message.HeartbeatReply) {
          nodes.get(to).corruption().onHeartbeatAnswered(from);
        }
      });
    }

    for (int slot = 0; slot < settings.nodes().size(); slot++) {
      network.listen(Names.address(slot), slot);
      network.listen(Names.alias(slot), slot);
      nodes.add(
          new SimulatedNode(this, slot, settings.nodes().get(slot), settings.initialMembership()));
    }
    nodes.forEach(node -> protocol.time().setClock(node.slot(), node.clock()));
    if (application.usesDates()) {
      nodes.forEach(node -> node.clock().shiftWallClock(WallClocks.START_MILLIS));
    }
    installer.accept(this);
    if (settings.onlyCommands()) {
      history().requestGenerator().onlyCommands();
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

  public ExternalCalls externalCalls() {
    return externalCalls;
  }

  /// Sets the action that sees each node as soon as it has opened.
  public void onNodeOpened(Consumer<RaftNode<?, ?>> action) {
    openListener = action;
  }

  void nodeOpened(RaftNode<?, ?> node) {
    openListener.accept(node);
  }

  public void setDateChecks(DateChecks checks) {
    dateChecks = checks;
  }

  /// Checks the date of the command that the first node has just applied, if the run has dates.
  void checkDate(long requestedAt) {
    if (dateChecks != null) {
      dateChecks.onFirstApplied(requestedAt);
    }
  }

  public ClusterAge age() {
    return age;
  }

  public HostSettings hosts() {
    return hosts;
  }

  public DiskLayout layout() {
    return layout;
  }

  public SimulatedNetwork network() {
    return network;
  }

  /// Returns the application that runs on the main group.
  public ServiceRunContext<?, ?> service() {
    return service;
  }

  /// Returns the application of the second group, or null if the run has only one group.
  public @Nullable ServiceRunContext<?, ?> neighbour() {
    return neighbour;
  }

  public ReferenceLog<?, ?> referenceLog() {
    return service.referenceLog();
  }

  /// Returns the history of calls to the main group and their outcomes.
  public CheckedCallHistory<?, ?> history() {
    return service.history();
  }

  public List<SimulatedClient<?, ?>> clients() {
    return clients;
  }

  public MessageSafetyChecks wire() {
    return wire;
  }

  /// Returns the protocol checks, which keep a model of the group independently of the nodes.
  public ProtocolChecks protocol() {
    return protocol;
  }

  /// Returns the simulated operators that change the membership.
  public MembershipOperators operators() {
    return operators;
  }

  /// Must be called by the installer if the hosts run autopilot.
  public void setAutopilot(Orchestrator operator) {
    autopilot = operator;
  }

  /// Returns the operator of a cluster whose hosts run autopilot.
  public Orchestrator autopilot() {
    return Objects.requireNonNull(autopilot, "the hosts run without autopilot");
  }

  /// Returns the number of node machines, including those that are not members.
  public int size() {
    return nodes.size();
  }

  /// Returns the number of machines, counting nodes and clients.
  public int machines() {
    return machines;
  }

  public SimulatedNode node(int slot) {
    return nodes.get(slot);
  }

  public List<SimulatedNode> nodes() {
    return nodes;
  }

  /// Returns the ID of the node in `slot`.
  public NodeId id(int slot) {
    return Names.id(slot);
  }

  public boolean has(NodeId id) {
    return nodes.stream().anyMatch(node -> id(node.slot()).equals(id));
  }

  public int slot(NodeId id) {
    if (!has(id)) {
      throw new IllegalArgumentException(
          "unknown node " + id + ": it is not part of the simulated cluster");
    }
    return Names.slot(id);
  }

  /// Returns the slot of the latest leader seen on the network, or a negative value if there was
  /// none.
  public int leaderSlot() {
    return wire.newestLeader();
  }

  /// Starts all nodes and clients.
  public void start() {
    nodes.forEach(SimulatedNode::start);
    clients.forEach(SimulatedClient::start);
    neighbourClients.forEach(SimulatedClient::start);
    runPeriodicChecks();
  }

  private void runPeriodicChecks() {
    nodes.forEach(SimulatedNode::checkResourceLimits);
    histories.forEach(CheckedCallHistory::checkDeadlines);
    operators.checks().sampleCommitIndex();
    simulation.world(
        simulation.now() + CHECK_INTERVAL_NANOS, -1, "census", this::runPeriodicChecks);
  }

  // The following methods inject faults. They do nothing during a fault-free phase, or once fault
  // injection has ended for the rest of the run.

  public void crash(int slot) {
    if (faultsSuppressed()) {
      return;
    }
    nodes.get(slot).crash();
  }

  public void powerCut(int slot, double survival) {
    powerCut(slot, survival, 0);
  }

  /// Cuts the power and corrupts each sector that shares a block with an unsynced write with
  /// probability `corruption`.
  public void powerCut(int slot, double survival, double corruption) {
    if (faultsSuppressed()) {
      return;
    }
    nodes.get(slot).powerCut(survival, corruption);
  }

  /// Cuts the power of all machines, and tears the pages that they are writing. A log that packs
  /// several writes into a page is spared, because it needs a disk that tears only sectors.
  public void powerCutAll(double survival) {
    if (faultsSuppressed()) {
      return;
    }
    for (SimulatedNode node : nodes) {
      node.powerCut(survival, layout().alignsBlocksToPages(node.options()) ? 0.5 : 0);
    }
    simulation.marks().cutsOfAll += size() > 1 ? 1 : 0;
  }

  public void restart(int slot) {
    nodes.get(slot).start();
  }

  public void armCrash(int slot, int changes, double survival) {
    if (!faultsSuppressed()) {
      nodes.get(slot).diskCrash().arm(changes, survival);
    }
  }

  public void disarmCrash(int slot) {
    nodes.get(slot).diskCrash().disarm();
    // Once fault injection has ended for the run, a node that is still down was left broken on
    // purpose and must not restart.
    if (!healed) {
      restart(slot);
    }
  }

  public void pause(int slot, long nanos) {
    if (!faultsSuppressed()) {
      nodes.get(slot).pauses().pause(nanos);
    }
  }

  /// Stops a machine's clock while its process keeps running, which delays its timers.
  public void stopClock(int slot, long nanos) {
    if (!faultsSuppressed()) {
      simulation.marks().hit(NodeCoverage.LEADER_CLOCK_STOOD);
      suspendClock(slot, nanos);
      histories.forEach(calls -> calls.pauses().clockStoppedFor(slot, nanos));
    }
  }

  /// Stops a machine's clock. This breaks the bound on clock drift, so lease and staleness checks
  /// are suspended for that machine.
  public void suspendClock(int slot, long nanos) {
    nodes.get(slot).clock().suspend(nanos, simulation.now());
    histories.forEach(calls -> calls.pauses().clockStoppedUntil(slot, simulation.now() + nanos));
    protocol.persistence().onClockStopped(slot, simulation.now() + nanos);
  }

  /// Tells the call checks that outcomes on this machine may be delayed by `nanos`.
  void recordPause(int slot, long nanos) {
    histories.forEach(calls -> calls.pauses().frozen(slot, nanos));
  }

  /// Marks a machine's outstanding calls as abandoned because its process has ended.
  void abandonCalls(int slot) {
    histories.forEach(calls -> calls.abandoned(slot));
  }

  /// Injects a fault into the application-supplied code on a machine, such as its state machine or
  /// callbacks.
  public void injectUserCodeFault(int slot, Consumer<ForeignCode> fault) {
    if (!faultsSuppressed()) {
      fault.accept(nodes.get(slot).userCode());
    }
  }

  /// Clears the user-code faults on a machine and restarts its node if it is down.
  public void clearUserCodeFaults(int slot) {
    nodes.get(slot).userCode().behaves();
    restart(slot);
  }

  public void stop(SimulatedNode node) {
    if (!faultsSuppressed()) {
      node.stop();
    }
  }

  /// Sets the listener to notify when a node is the first in the group to apply a command. Null
  /// removes the listener.
  public void onApplied(@Nullable Listener newListener) {
    listener = newListener;
  }

  /// Called when a node is the first to apply a command, before it replies to the caller.
  void applied(int node, int callerSlot) {
    int client = callerSlot - nodes.size();
    if (listener != null && !faultsSuppressed() && client >= 0) {
      listener.applied(node, client);
    }
  }

  /// Returns whether this node can safely lose its disk because no replica has completed bootstrap,
  /// so nothing has been acknowledged.
  public boolean isBootstrapping(int slot) {
    return !faultsSuppressed()
        // The disk must be kept if it also holds a second Raft group, because the simulator does
        // not track that group's bootstrap.
        && neighbour == null
        && nodes.get(slot).startCount() > 0
        && protocol.bootstrap().mayLose(slot);
  }

  /// Returns whether this disk is intact and a quorum would survive its corruption.
  public boolean mayCorruptDisk(int slot) {
    // Never corrupt a disk that holds a second group, because nothing tracks whether that group
    // would keep its quorum.
    return !faultsSuppressed() && neighbour == null && protocol.corruptionBudget().mayCorrupt(slot);
  }

  /// Adds the events counted by the call history, the network and the disks to the run's coverage
  /// report.
  public void recordCoverage() {
    Marks marks = simulation.marks();
    history().recordCoverage(marks);
    network.counts().recordCoverage(marks);
    for (SimulatedNode node : nodes) {
      node.disk().counts().recordCoverage(marks);
    }
  }

  /// Returns the object that counts rare combinations of crashes for the coverage report.
  public CrashCoverageRecorder crashCoverage() {
    return crashCoverage;
  }

  /// Returns whether fault injection has ended for the rest of the run.
  public boolean isHealed() {
    return healed;
  }

  /// Returns the controller of fault-free phases.
  public FaultFreePhases faultFreePhases() {
    return faultFreePhases;
  }

  public boolean faultsSuppressed() {
    return healed || faultFreePhases.faultsSuppressed();
  }

  boolean isCandidate(int slot) {
    return messageCoverage.isCandidate(slot);
  }

  public void stallDisk(int slot, long nanos) {
    if (!faultsSuppressed()) {
      nodes.get(slot).pauses().stall(nanos);
    }
  }

  /// Ends the disk stalls of all machines before they are due to end.
  public void endDiskStalls() {
    nodes.forEach(node -> node.pauses().end());
  }

  /// Ends all faults permanently and starts the nodes that are down.
  public void heal() {
    simulation.marks().hit(NodeCoverage.HEALED_FULLY);
    heal(_ -> true, new Prng(0));
  }

  /// Ends fault injection and heals some nodes. Each other node gets a random permanent fault.
  ///
  /// @param shouldHeal selects the slots to heal
  public void heal(IntPredicate shouldHeal, Prng random) {
    healed = true;
    faultFreePhases.end();
    network.heal();
    network.settings(NetworkSettings.faultFree());
    for (SimulatedNode node : nodes) {
      if (shouldHeal.test(node.slot())) {
        node.heal();
      } else {
        LastingFault.draw(random).inject(node, network, machines);
      }
    }
  }
}
