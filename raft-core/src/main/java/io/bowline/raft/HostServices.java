package io.bowline.raft;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Problems;
import io.bowline.raft.multigroup.CoalescedHeartbeats;
import io.bowline.raft.multigroup.HostMessage;
import io.bowline.raft.multigroup.HostMessageCodec;
import io.bowline.raft.multigroup.HostMessageSender;
import io.bowline.raft.multigroup.LeaderBalanceAgent;
import io.bowline.raft.multigroup.RemoteGroupRequests;
import io.bowline.raft.multigroup.ReplicaRequestGuard;
import io.bowline.raft.runtime.HostResources;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.log.CacheBudget;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Owns the services that all groups of a host share: coalesced heartbeats, the cache budget, leader
 * balancing and remote group requests. It also sends their host messages and dispatches incoming
 * ones.
 *
 * <p>Thread-safe.
 */
final class HostServices implements HostMessageSender {
  private static final GuardedLogger LOG = GuardedLogger.of(RaftHost.class);

  final RemoteGroupRequests errands;
  final ReplicaRequestGuard requestGuard;
  final List<HostDirectory> directories = new CopyOnWriteArrayList<>();

  private final RaftHost host;
  private final CoalescedHeartbeats rollCall;
  private final ReplicaRequestHandler requestHandler;
  private final HostResources sharing;
  private final @Nullable Duration quiesceAfter;
  private volatile @Nullable LeaderBalanceAgent balancing;
  private volatile boolean tellFails; // suppresses repeated warnings until a send succeeds

  HostServices(RaftHost host, @Nullable Duration quiesceAfter, long cacheBytes) {
    this.host = host;
    this.quiesceAfter = quiesceAfter;
    this.rollCall = new CoalescedHeartbeats(host.environment(), this);
    this.sharing = new HostResources(rollCall, new CacheBudget(cacheBytes));
    this.errands = new RemoteGroupRequests(host.environment(), this);
    this.requestGuard =
        new ReplicaRequestGuard(
            host.environment()::nanoTime, host.environment().random("request nonces").nextLong());
    this.requestHandler = new ReplicaRequestHandler(host, directories, requestGuard, this);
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

  void balance() {
    balancing =
        new LeaderBalanceAgent(host.node(), host.environment(), this, new HostLeaderships(host));
  }

  /**
   * Returns the idle time after which a group with this storage quiesces, or 0 if it never does.
   */
  long restAfterNanos(RaftConfig config, @Nullable StorageProvider place) {
    if (quiesceAfter == null && !SharedLog.isShared(place)) {
      return 0;
    }
    return !host.transport().supportsHostMessages()
        ? 0
        : (quiesceAfter == null ? config.electionTimeout() : quiesceAfter).toNanos();
  }

  @Nullable HostResources sharing(RaftConfig config, @Nullable StorageProvider place) {
    return restAfterNanos(config, place) > 0 ? sharing : null;
  }

  @Override
  public void tell(NodeId to, HostMessage word) {
    Throwable failure =
        UserCodeGuard.attempt(
            () -> {
              if (to.equals(host.node())) {
                Runnable unused =
                    host.environment()
                        .schedule(host.environment().nanoTime(), () -> told(to, word));
              } else {
                host.transport().sendHostMessage(to, HostMessageCodec.encode(word));
              }
            });
    if (failure != null && !tellFails) {
      LOG.about(host.node(), null)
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
    Throwable failure = UserCodeGuard.attempt(host.transport()::leaving);
    if (failure != null) {
      LOG.about(host.node(), null)
          .warn(failure, "Transport.leaving threw; the host continues to close");
    }
    LeaderBalanceAgent balancer = balancing;
    if (balancer != null) {
      balancer.stop();
    }
    errands.stop();
  }

  void closeDirectories() {
    directories.forEach(HostDirectory::close);
  }
}
