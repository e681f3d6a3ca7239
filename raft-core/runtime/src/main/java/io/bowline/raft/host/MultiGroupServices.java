package io.bowline.raft.host;

import io.bowline.raft.host.autopilot.Autopilot;
import io.bowline.raft.host.balance.LeaderBalanceAgent;
import io.bowline.raft.host.balance.LocalLeadershipReporter;
import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessageCodec;
import io.bowline.raft.host.common.HostMessageSender;
import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.host.rebuild.ReplacementService;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.runtime.HostLoad;
import io.bowline.raft.runtime.HostResources;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.ReceiveBudget;
import io.bowline.raft.runtime.StateHashCall;
import io.bowline.raft.runtime.apply.StateScanQueue;
import io.bowline.raft.runtime.database.SyncLimiter;
import io.bowline.raft.runtime.date.HostClocks;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.log.CacheBudget;
import io.bowline.raft.runtime.request.PendingRequestBudget;
import io.bowline.raft.runtime.state.UnstoredBudget;
import io.bowline.raft.transport.Transport;
import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// Owns the services that all groups of a host share: coalesced heartbeats, the cache budget,
/// leader balancing and remote group requests. It also sends their host messages and dispatches
/// incoming ones.
///
/// Thread-safe.
public final class MultiGroupServices implements HostMessageSender {
  /// Executes incoming requests to create, check or destroy a replica on this host.
  public interface RequestHandler {
    void onCheck(NodeId from, HostMessage.CheckReplica check);

    void onGuardedRequest(NodeId from, HostMessage.Guarded guarded);

    /// Whether this host has a host directory but belongs to no group, as after losing its disk.
    boolean isEmptyHost();
  }

  /// The receive budget equals the cache size, but replication needs this much even without a
  /// cache.
  private static final long MIN_RECEIVE_BYTES = 32 << 20;

  /// Half of this is the default of `maxUncommittedBytes`, which one group may still use.
  private static final long MIN_REQUEST_BYTES = 128 << 20;

  public final ReceiveBudget receiveBudget;
  public final PendingRequestBudget requestBudget;
  public final UnstoredBudget unstoredBudget = new UnstoredBudget();
  public final HostLoad load = new HostLoad(ConcurrentHashMap.newKeySet(), new AtomicLong());

  private final StateScanQueue stateScans = new StateScanQueue();

  public final SyncLimiter syncLimiter;
  public final HostClocks clocks;
  public final ReplicaRequestSender groupRequests;
  public final ReplicaRequestGuard requestGuard;
  public final ReplacementService replacements;
  final GroupLocator locator;

  private final NodeId self;

  /// Tells the replies to this process's clock requests from those to an earlier process's.
  private final long bootId;

  private final NodeEnvironment environment;
  private final Transport transport;
  private final GuardedLogger log;
  private final CoalescedHeartbeats heartbeats;
  private final RequestHandler requestHandler;
  private final HostResources resources;
  private final @Nullable Duration quiesceAfter;
  private final OpenGroups openGroups;
  private volatile @Nullable LeaderBalanceAgent balancing;
  private volatile @Nullable Autopilot autopilot;
  private volatile boolean lastSendFailed; // suppresses repeated warnings until a send succeeds

  public MultiGroupServices(
      NodeId self,
      NodeEnvironment environment,
      Transport transport,
      GuardedLogger log,
      @Nullable Duration quiesceAfter,
      long cacheBytes,
      OpenGroups openGroups,
      BiFunction<ReplicaRequestGuard, HostMessageSender, RequestHandler> handlerFactory) {
    this.self = self;
    this.environment = environment;
    this.transport = transport;
    this.log = log;
    this.quiesceAfter = quiesceAfter;
    this.openGroups = openGroups;
    this.heartbeats = new CoalescedHeartbeats(environment, this);
    this.resources = new HostResources(heartbeats, new CacheBudget(cacheBytes));
    this.receiveBudget = new ReceiveBudget(Math.max(cacheBytes, MIN_RECEIVE_BYTES));
    this.requestBudget = new PendingRequestBudget(Math.max(cacheBytes, MIN_REQUEST_BYTES));
    this.syncLimiter = new SyncLimiter(environment);
    this.bootId = environment.random("clock requests").nextLong();
    this.clocks = new HostClocks(self, environment, this::requestClock);
    this.groupRequests = new ReplicaRequestSender(environment, this::sendRequest, openGroups);
    this.locator = new GroupLocator(environment, groupRequests);
    this.requestGuard =
        new ReplicaRequestGuard(
            environment::nanoTime, environment.random("request nonces").nextLong());
    this.replacements = new ReplacementService(self, environment, transport, this, openGroups);
    this.requestHandler = handlerFactory.apply(requestGuard, this);
  }

  /// Validates the host's settings. `balancing` is null unless leader balancing is enabled.
  public static void check(
      Problems problems,
      @Nullable Duration quiesceAfter,
      long cacheBytes,
      @Nullable Transport balancing) {
    problems.within("cacheBytes", cacheBytes, 0, 1L << 34);
    problems.within(
        "quiesceAfter",
        quiesceAfter == null ? Duration.ZERO : quiesceAfter,
        Duration.ZERO,
        Duration.ofDays(1));
    problems.unless(
        balancing == null || balancing.supportsHostMessages(),
        "balanceLeaders requires a transport that supports host messages, such as GrpcTransport");
  }

  public void startAutopilot(Autopilot created) {
    autopilot = created;
    created.start();
  }

  /// Returns null unless the host runs with autopilot.
  public @Nullable Autopilot autopilot() {
    return autopilot;
  }

  public void startBalancing() {
    balancing =
        new LeaderBalanceAgent(
            self, environment, this, new LocalLeadershipReporter(self, environment, openGroups));
  }

  /// Returns how long a group must be idle before it quiesces (stops its heartbeats and timers), or
  /// 0 if groups never quiesce.
  public long quiesceAfterNanos(Duration electionTimeout, boolean usesSharedLog) {
    if (quiesceAfter == null && !usesSharedLog) {
      return 0;
    }
    return !transport.supportsHostMessages()
        ? 0
        : (quiesceAfter == null ? electionTimeout : quiesceAfter).toNanos();
  }

  public @Nullable HostResources sharedResources(Duration electionTimeout, boolean usesSharedLog) {
    return quiesceAfterNanos(electionTimeout, usesSharedLog) > 0 ? resources : null;
  }

  /// Makes a replica that has not started yet compare itself with the other members.
  public void enableComparison(GroupId group, NodeRuntime runtime, Duration interval) {
    if (!interval.isZero() && transport.supportsHostMessages()) {
      runtime
          .comparator()
          .enable(
              interval.toNanos(), (to, report) -> send(to, new HostMessage.Hashes(group, report)));
      StateHashCall.enableAutomatic(runtime, stateScans);
    }
  }

  /// Returns the callbacks of one call of the host's method `operation`.
  public HostCallbacks callbacks(String operation) {
    return new HostCallbacks(
        log.withContext(self, null), environment, replacements::isStopped, operation);
  }

  @Override
  public void send(NodeId to, HostMessage message) {
    Throwable failure =
        UserCodeGuard.attempt(() -> {
          if (to.equals(self)) {
            Runnable _ = environment.schedule(environment.nanoTime(), () -> onMessage(to, message));
          } else {
            transport.sendHostMessage(to, HostMessageCodec.encode(message));
          }
        });
    if (failure != null && !lastSendFailed) {
      log.withContext(self, null)
          .warn(
              failure,
              "the transport threw while sending a host message; messages to other "
                  + "hosts are being dropped");
    }
    lastSendFailed = failure != null;
  }

  private void requestClock(NodeId to, long askedNanos) {
    send(to, new HostMessage.ClockRequest(new HostMessage.Nonce(bootId, askedNanos)));
  }

  private void sendRequest(NodeId to, HostMessage message) {
    if (message instanceof HostMessage.Guarded guarded && guarded.request().isJoin()) {
      replacements.announceTo(to, guarded.request().group());
    }
    send(to, message);
  }

  public void onMessage(NodeId from, @Nullable HostMessage message) {
    if (message == null) {
      return;
    }
    switch (message) {
      case HostMessage.Probe probe -> heartbeats.onProbe(from, probe);
      case HostMessage.ProbeReply answer -> heartbeats.onProbeReply(from, answer);
      case HostMessage.HostReport _,
          HostMessage.PlacementReport _,
          HostMessage.RootReport _,
          HostMessage.Invitation _,
          HostMessage.FindReplica _ -> {
        Autopilot pilot = autopilot;
        if (pilot != null) {
          pilot.onMessage(from, message);
        }
      }
      case HostMessage.ClockRequest(var nonce) -> {
        // Every host answers, because during an upgrade only some run the service with dates.
        send(from, new HostMessage.ClockReply(nonce, environment.currentTimeMillis()));
      }
      case HostMessage.ClockReply(var nonce, long wallMillis) -> {
        if (nonce.bootId() == bootId) {
          clocks.onReply(from, nonce.issuedNanos(), wallMillis);
        }
      }
      case HostMessage.CheckReplica check -> requestHandler.onCheck(from, check);
      case HostMessage.Guarded guarded -> {
        if (guarded.request().isJoin() && requestHandler.isEmptyHost()) {
          replacements.connectBack(guarded.request().group());
        }
        requestHandler.onGuardedRequest(from, guarded);
      }
      case HostMessage.Challenge challenge -> groupRequests.onChallenge(from, challenge);
      case HostMessage.InProgress progress -> groupRequests.onProgress(from, progress);
      case HostMessage.Reply answer -> groupRequests.onReply(from, answer);
      case HostMessage.Replacement replacement -> replacements.onMessage(from, replacement);
      case HostMessage.Hashes hashes -> {
        OpenGroups.Replica replica = openGroups.replica(hashes.group());
        if (replica != null) {
          replica.runtime().comparator().onReport(from, hashes.report());
        }
      }
      case HostMessage.LeadershipReport _,
          HostMessage.StartTransfer _,
          HostMessage.TransferFinished _ -> {
        LeaderBalanceAgent balancer = balancing;
        if (balancer != null) {
          balancer.onMessage(from, message);
        }
      }
      case HostMessage.CreateReplica _, HostMessage.DestroyReplica _ -> {} // valid only if guarded
    }
  }

  /// Announces the shutdown to the transport and stops background work. Call it before closing the
  /// groups.
  public void stop() {
    // Neither an exception nor an interrupt from the transport may keep the groups from closing.
    Throwable failure = UserCodeGuard.attempt(transport::leaving);
    if (failure != null) {
      log.withContext(self, null)
          .warn(failure, "Transport.leaving threw; the host continues to close");
    }
    LeaderBalanceAgent balancer = balancing;
    if (balancer != null) {
      balancer.stop();
    }
    Autopilot pilot = autopilot;
    if (pilot != null) {
      pilot.stop();
    }
    groupRequests.stop();
    replacements.stop();
  }
}
