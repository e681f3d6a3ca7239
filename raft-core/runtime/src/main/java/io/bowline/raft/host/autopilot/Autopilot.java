package io.bowline.raft.host.autopilot;

import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessage.Applicant;
import io.bowline.raft.host.common.HostMessage.HostReport;
import io.bowline.raft.host.common.HostMessageSender;
import io.bowline.raft.host.rebuild.ReplacementService;
import io.bowline.raft.logging.BlockedCallDetector;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.logging.NodeLogContext;
import io.bowline.raft.model.AutopilotStatus;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.exec.Actor;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.transport.Transport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Runs autopilot on one host (docs/design/autopilot.md). It stores nothing. Once a second, it:
///
/// 1. rereads the list of hosts;
/// 2. lets [MissingReplicaTracker] replace lost replicas, and [HostReadiness] decide whether the
///    host is ready;
/// 3. sends a [HostReport] to the hosts that are listed, report themselves, or are members of a
///    root group, and lets [PlacementReporter] report on the placed groups;
/// 4. lets each [GroupController] take a step in a group that this host leads;
/// 5. lets [SeparateGroupDetector] suspend a root group whose name another one has;
/// 6. lets [PlacedReplicas] create and destroy this host's replicas of placed groups.
///
/// This actor runs on the background stage, and owns all state of the package. Its public methods
/// may be called from any thread.
public final class Autopilot extends Actor {
  private static final GuardedLogger LOG = GuardedLogger.of(Autopilot.class);
  private static final long TICK_NANOS = 1_000_000_000L;
  private static final int MAX_QUEUED_MESSAGES = 4096;
  private static final int MAX_TASKS_PER_ITERATION = 256;

  /// More snapshots at once would delay this host's heartbeats.
  private static final int MAX_MOVES = 2;

  final NodeId self;
  final AutopilotSettings settings;
  final HostTracker hosts;
  final PlacementReporter placementReports;
  final Map<GroupId, GroupController> groups = new ConcurrentSkipListMap<>();
  final HostMessageSender sender;

  private final NodeEnvironment environment;
  private final Transport transport;
  private final GuardedLogger log;
  private final ReplacementService replacements;
  private final PlacedReplicas placed;
  private final MissingReplicaTracker missing;
  private final HostReadiness readiness;
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final AtomicInteger queuedMessages = new AtomicInteger();

  /// Counts the pauses and resumptions in the cluster, so it is odd while autopilot is paused.
  /// Hosts adopt the highest count that they hear, so a pause outlasts a rolling restart.
  private final AtomicLong pauseCount = new AtomicLong();

  private volatile HostList list;
  private volatile Map<NodeId, String> reportingHosts = Map.of();
  private volatile Runnable cancelTick = () -> {};
  private volatile boolean stopped;
  private @Nullable String listError;
  private List<String> listWarnings = List.of();
  private Map<NodeId, List<String>> dialled = Map.of();

  /// Changes whenever a host reports another address or other applicants.
  private long reportsVersion;

  /// The moves that this host led at the last tick, plus those that it has started since.
  private final Set<GroupId> moves = new TreeSet<>();

  public Autopilot(
      NodeId self,
      AutopilotSettings settings,
      HostList list,
      NodeEnvironment environment,
      Transport transport,
      HostMessageSender sender,
      ReplacementService replacements,
      ReplicaStore store) {
    super(environment.retryingExecutor(NodeEnvironment.Stage.BACKGROUND));
    this.self = self;
    this.settings = settings;
    this.list = list;
    this.environment = environment;
    this.transport = transport;
    this.sender = sender;
    this.log = LOG.withContext(self, null);
    this.hosts = new HostTracker(self, environment::nanoTime);
    this.replacements = replacements;
    this.placed = new PlacedReplicas(this, replacements, store);
    this.missing = new MissingReplicaTracker(this, store, placed, replacements);
    long bootId = environment.random("placement reports").nextLong();
    this.placementReports = new PlacementReporter(this, store, bootId, missing::onMissed);
    this.readiness = new HostReadiness(this, store, missing, placementReports);
  }

  /// Starts the ticks, after the transport has started.
  public void start() {
    replacements.setPlacement(placed);
    execute(this::tick);
  }

  public void stop() {
    stopped = true;
    cancelTick.run();
    tasks.clear();
  }

  /// Returns the latest valid list of hosts.
  public HostList list() {
    return list;
  }

  /// Returns the addresses of the other hosts that have reported lately, sorted by ID.
  public Map<NodeId, String> reportingHosts() {
    return reportingHosts;
  }

  /// Returns the root groups that were open at the last tick, or have opened since.
  public List<GroupId> rootGroups() {
    return roots().stream().map(root -> root.group).toList();
  }

  /// Returns the lowest feature level among the root groups.
  public int rootFeatureLevel() {
    return roots().stream()
        .mapToInt(root -> root.runtime.membership().settings().featureLevel())
        .min()
        .orElse(Membership.FEATURE_LEVEL);
  }

  /// Puts a replica that has just started under autopilot, until it stops.
  public void manage(GroupId group, NodeRuntime runtime, boolean isRoot) {
    groups.put(group, new GroupController(this, group, runtime, isRoot));
    if (isRoot) {
      runtime.setHostUnready(!readiness.isReady());
      if (settings.bootstrap()) {
        var _ = runtime.permitBootstrap();
      }
    }
  }

  /// Returns the status of a replica, or null if autopilot does not manage it.
  public @Nullable AutopilotStatus status(GroupId group, NodeRuntime runtime) {
    GroupController controller = groups.get(group);
    return controller == null || controller.runtime != runtime ? null : controller.status();
  }

  public boolean isPaused() {
    return pauseCount.get() % 2 == 1;
  }

  public void setPaused(boolean paused) {
    long count = pauseCount.get();
    adoptPauseCount((count % 2 == 1) == paused ? count : count + 1);
    execute(this::sendReports);
  }

  private void adoptPauseCount(long count) {
    if (pauseCount.getAndAccumulate(count, Math::max) < count) {
      log.info(isPaused() ? "autopilot is paused" : "autopilot has resumed");
    }
  }

  public void onMessage(NodeId from, HostMessage message) {
    if (queuedMessages.get() < MAX_QUEUED_MESSAGES) {
      queuedMessages.incrementAndGet();
      execute(() -> {
        queuedMessages.decrementAndGet();
        if (message instanceof HostReport report) {
          onReport(from, report);
        } else if (message instanceof HostMessage.PlacementReport report) {
          placementReports.onReport(from, report);
        } else if (message instanceof HostMessage.RootReport report) {
          GroupController root = groups.get(report.group());
          if (root != null && root.isRoot) {
            root.separateGroups.onReport(from, report, root);
          }
        } else if (message instanceof HostMessage.Invitation invitation) {
          placed.onInvitation(invitation.group());
        } else if (message instanceof HostMessage.FindReplica request) {
          sender.send(from, placed.find(request));
        }
      });
    }
  }

  // ---- on the actor

  private void tick() {
    cancelTick = environment.schedule(now() + TICK_NANOS, () -> execute(this::tick));
    if (stopped) {
      cancelTick.run();
    }
    groups.values().removeIf(group -> group.runtime.isStopping());
    readList();
    hosts.forgetSilentHosts();
    placed.tick();
    missing.tick();
    HostMessage.PlacementState state = readiness.update();
    sendReports();
    placementReports.send(state);
    moves.clear();
    groups.values().stream().filter(GroupController::isMoving).forEach(g -> moves.add(g.group));
    groups.values().forEach(GroupController::check);
    roots().forEach(root -> root.separateGroups.tick(root));
  }

  private void readList() {
    String error = null;
    BlockedCallDetector.Call call =
        environment
            .blockedCalls()
            .begin(
                "the source of the list of hosts",
                new NodeLogContext(self, null),
                BlockedCallDetector.SHORT_CALL_SECONDS);
    try {
      List<String> warnings = new ArrayList<>();
      HostList next = settings.read(warnings::add);
      if (!warnings.equals(listWarnings)) {
        listWarnings = warnings;
        warnings.forEach(warning -> log.warn(null, warning));
      }
      if (!next.equals(list)) {
        log.info("the list of hosts has changed", "hosts", next.hosts().keySet());
        list = next;
      }
    } catch (IllegalArgumentException e) {
      error = e.getMessage() + ". The previous list stays in force";
      if (!error.equals(listError)) {
        log.warn(null, error);
      }
    } finally {
      call.end();
    }
    listError = error;
    roots().forEach(root -> root.runtime.guard().failures().update(Work.HOST_LIST, listError));
  }

  List<GroupController> roots() {
    return groups.values().stream().filter(group -> group.isRoot).toList();
  }

  boolean hasHealthyRoot() {
    return roots().stream().anyMatch(GroupController::isHealthy);
  }

  /// Whether the report comes from a member of a root group, and not from an empty process that
  /// merely runs under a member's ID. A root replica either knows a leader or applies.
  boolean isFromRootMember(NodeId from, HostReport report) {
    return !report.leaders().isEmpty()
        || roots().stream()
            .anyMatch(root -> {
              Applicant applicant = report.applicant(root.group);
              return applicant != null
                  && root.runtime.membership().names(new Peer(from, applicant.incarnation()));
            });
  }

  /// Returns this host, the listed hosts and the members of the root groups. Thread-safe.
  public Set<NodeId> knownHosts() {
    Set<NodeId> known = new TreeSet<>(list.hosts().keySet());
    known.add(self);
    for (GroupController root : roots()) {
      root.runtime.membership().members().forEach(member -> known.add(member.id()));
    }
    return known;
  }

  /// Returns an address for each other host that is listed, has reported, or is said to lead.
  Map<NodeId, String> addresses() {
    Map<NodeId, String> addresses = new TreeMap<>();
    hosts.reports().values().forEach(report -> addresses.putAll(report.leaders()));
    hosts.reports().forEach((id, report) -> addresses.put(id, report.address()));
    list.hosts().forEach((id, host) -> addresses.put(id, host.address()));
    addresses.remove(self);
    return addresses;
  }

  void sendReports() {
    Map<NodeId, List<String>> peers = new TreeMap<>();
    addresses().forEach((id, address) -> peers.put(id, List.of(address)));
    // A transport connects only to the peers of a group. This group is never opened.
    GroupId name = GroupId.of("bowline-autopilot-peers");
    if (!peers.equals(dialled)
        && UserCodeGuard.attempt(() -> transport.peers(name, peers)) == null) {
      dialled = peers;
    }
    List<Applicant> applicants =
        groups.values().stream()
            .sorted(
                Comparator.comparing((GroupController group) -> !group.isRoot)
                    .thenComparing(group -> !placed.isIncoming(group.group)))
            .map(GroupController::application)
            .filter(Objects::nonNull)
            .limit(HostReport.MAX_APPLICANTS)
            .toList();
    Map<NodeId, String> leaders = new TreeMap<>();
    for (GroupController root : roots()) {
      NodeId id = root.runtime.view().leader();
      Member leader = id == null ? null : root.runtime.membership().member(id);
      if (leader != null) {
        leaders.put(leader.id(), leader.address());
      }
    }
    HostReport report =
        new HostReport(
            transport.address(),
            list.digest(),
            pauseCount.get(),
            placed.acceptsReplicas(),
            leaders,
            applicants);
    onReport(self, report);
    Set<NodeId> receivers = knownHosts();
    receivers.addAll(peers.keySet());
    receivers.remove(self);
    receivers.forEach(id -> sender.send(id, report));
  }

  private void onReport(NodeId from, HostReport report) {
    adoptPauseCount(report.pauseCount());
    HostReport last = hosts.reports().get(from);
    hosts.onReport(from, report);
    if (last == null || from.equals(self)) {
      Map<NodeId, String> reporting = addresses();
      reporting.keySet().retainAll(hosts.reports().keySet());
      reportingHosts = reporting;
    }
    if (last == null
        || !last.address().equals(report.address())
        || !last.applicants().equals(report.applicants())) {
      reportsVersion++;
      for (Applicant applicant : report.applicants()) {
        GroupController group = groups.get(applicant.group());
        if (group != null) {
          group.check();
        }
      }
    }
  }

  long reportsVersion() {
    return reportsVersion;
  }

  boolean mayStartMove() {
    return moves.size() < MAX_MOVES;
  }

  void invite(NodeId invitee, GroupController group) {
    moves.add(group.group);
    sender.send(invitee, new HostMessage.Invitation(group.group));
  }

  long now() {
    return environment.nanoTime();
  }

  /// Queues a task for this actor. Each group and each operation has at most one queued.
  void execute(Runnable task) {
    if (!stopped) {
      tasks.add(task);
      wake();
    }
  }

  @Override
  public boolean hasWork() {
    return !stopped && !tasks.isEmpty();
  }

  @Override
  public void runIteration() {
    for (int i = 0; i < MAX_TASKS_PER_ITERATION && !stopped; i++) {
      Runnable task = tasks.poll();
      if (task == null) {
        return;
      }
      task.run();
    }
  }

  @Override
  public void onFailure(Throwable cause) {
    log.error(cause, "autopilot met an unexpected error, and will try again");
  }
}
