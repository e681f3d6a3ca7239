package io.bowline.raft;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Problems;
import io.bowline.raft.multigroup.CoalescedHeartbeats;
import io.bowline.raft.multigroup.HostMessage;
import io.bowline.raft.multigroup.HostMessageCodec;
import io.bowline.raft.multigroup.HostMessageSender;
import io.bowline.raft.multigroup.LeaderBalanceAgent;
import io.bowline.raft.multigroup.OpenGroups;
import io.bowline.raft.multigroup.RemoteGroupRequests;
import io.bowline.raft.multigroup.ReplicaRequestGuard;
import io.bowline.raft.runtime.HostResources;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.log.CacheBudget;
import io.bowline.raft.transport.Transport;
import java.time.Duration;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Owns the services that all groups of a host share: coalesced heartbeats, the cache budget, leader
 * balancing and remote group requests. It also sends their host messages and dispatches incoming
 * ones.
 *
 * <p>Thread-safe.
 */
final class HostServices implements HostMessageSender {
  /** Executes incoming requests to create or destroy a replica on this host. */
  interface RequestHandler {
    void onPlainRequest(NodeId from, HostMessage.Request request);

    void onGuardedRequest(NodeId from, HostMessage.Guarded guarded);
  }

  final RemoteGroupRequests errands;
  final ReplicaRequestGuard requestGuard;

  private final NodeId self;
  private final NodeEnvironment environment;
  private final Transport transport;
  private final GuardedLogger log;
  private final CoalescedHeartbeats rollCall;
  private final RequestHandler requestHandler;
  private final HostResources sharing;
  private final @Nullable Duration quiesceAfter;
  private volatile @Nullable LeaderBalanceAgent balancing;
  private volatile boolean tellFails; // suppresses repeated warnings until a send succeeds

  HostServices(
      NodeId self,
      NodeEnvironment environment,
      Transport transport,
      GuardedLogger log,
      @Nullable Duration quiesceAfter,
      long cacheBytes,
      BiFunction<ReplicaRequestGuard, HostMessageSender, RequestHandler> handlerFactory) {
    this.self = self;
    this.environment = environment;
    this.transport = transport;
    this.log = log;
    this.quiesceAfter = quiesceAfter;
    this.rollCall = new CoalescedHeartbeats(environment, this);
    this.sharing = new HostResources(rollCall, new CacheBudget(cacheBytes));
    this.errands = new RemoteGroupRequests(environment, this);
    this.requestGuard =
        new ReplicaRequestGuard(
            environment::nanoTime, environment.random("request nonces").nextLong());
    this.requestHandler = handlerFactory.apply(requestGuard, this);
  }

  /**
   * Validates the host's settings. {@code balancing} is null unless leader balancing is enabled.
   */
  static void check(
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

  void balance(OpenGroups openGroups) {
    balancing =
        new LeaderBalanceAgent(
            self, environment, this, new HostLeaderships(self, environment, openGroups));
  }

  /** Returns the idle time after which a group quiesces, or 0 if it never does. */
  long restAfterNanos(Duration electionTimeout, boolean usesSharedLog) {
    if (quiesceAfter == null && !usesSharedLog) {
      return 0;
    }
    return !transport.supportsHostMessages()
        ? 0
        : (quiesceAfter == null ? electionTimeout : quiesceAfter).toNanos();
  }

  @Nullable HostResources sharing(Duration electionTimeout, boolean usesSharedLog) {
    return restAfterNanos(electionTimeout, usesSharedLog) > 0 ? sharing : null;
  }

  @Override
  public void tell(NodeId to, HostMessage word) {
    Throwable failure =
        UserCodeGuard.attempt(
            () -> {
              if (to.equals(self)) {
                Runnable unused =
                    environment.schedule(environment.nanoTime(), () -> told(to, word));
              } else {
                transport.sendHostMessage(to, HostMessageCodec.encode(word));
              }
            });
    if (failure != null && !tellFails) {
      log.about(self, null)
          .warn(
              failure,
              "the transport threw while sending a host message; messages to other "
                  + "hosts are being dropped");
    }
    tellFails = failure != null;
  }

  void told(NodeId from, @Nullable HostMessage word) {
    LeaderBalanceAgent balancer = balancing;
    if (word instanceof HostMessage.Roll roll) {
      rollCall.asked(from, roll);
    } else if (word instanceof HostMessage.RollAnswer answer) {
      rollCall.answered(from, answer);
    } else if (word instanceof HostMessage.Request request) {
      requestHandler.onPlainRequest(from, request);
    } else if (word instanceof HostMessage.Guarded guarded) {
      requestHandler.onGuardedRequest(from, guarded);
    } else if (word instanceof HostMessage.Challenge challenge) {
      errands.challenged(from, challenge);
    } else if (word instanceof HostMessage.Answer answer) {
      errands.answered(from, answer);
    } else if (word != null && balancer != null) {
      balancer.told(from, word);
    }
  }

  /**
   * Announces the shutdown to the transport and stops background work. Call it before closing the
   * groups.
   */
  void stop() {
    // Neither an exception nor an interrupt from the transport may keep the groups from closing.
    Throwable failure = UserCodeGuard.attempt(transport::leaving);
    if (failure != null) {
      log.about(self, null).warn(failure, "Transport.leaving threw; the host continues to close");
    }
    LeaderBalanceAgent balancer = balancing;
    if (balancer != null) {
      balancer.stop();
    }
    errands.stop();
  }
}
