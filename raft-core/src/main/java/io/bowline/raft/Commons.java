package io.bowline.raft;

import io.bowline.raft.host.Balancing;
import io.bowline.raft.host.Errands;
import io.bowline.raft.host.HostWord;
import io.bowline.raft.host.Line;
import io.bowline.raft.host.ReplicaRequestGuard;
import io.bowline.raft.host.RollCall;
import io.bowline.raft.host.WordForm;
import io.bowline.raft.logging.GuardedLog;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Problems;
import io.bowline.raft.runtime.CacheBudget;
import io.bowline.raft.runtime.Foreign;
import io.bowline.raft.runtime.Sharing;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a host that belong to all of its groups, and its words with other hosts. Safe from
 * any thread.
 */
final class Commons implements Line {
  private static final GuardedLog LOG = GuardedLog.of(RaftHost.class);

  final Errands errands;
  final ReplicaRequestGuard requestGuard;
  final List<HostDirectory> directories = new CopyOnWriteArrayList<>();

  private final RaftHost host;
  private final RollCall rollCall;
  private final ReplicaRequestHandler requestHandler;
  private final Sharing sharing;
  private final @Nullable Duration quiesceAfter;
  private volatile @Nullable Balancing balancing;
  private volatile boolean tellFails; // told once, until a word has gone out again

  Commons(RaftHost host, @Nullable Duration quiesceAfter, long cacheBytes) {
    this.host = host;
    this.quiesceAfter = quiesceAfter;
    this.rollCall = new RollCall(host.environment(), this);
    this.sharing = new Sharing(rollCall, new CacheBudget(cacheBytes));
    this.errands = new Errands(host.environment(), this);
    this.requestGuard =
        new ReplicaRequestGuard(
            host.environment()::nanoTime, host.environment().random("request nonces").nextLong());
    this.requestHandler = new ReplicaRequestHandler(host, directories, requestGuard, this);
  }

  /** {@code balancing} is the transport, if leaders are to be balanced. */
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
    balancing = new Balancing(host.node(), host.environment(), this, new Leaderships(host));
  }

  /** Of a group in that place; 0 for never. */
  long restAfterNanos(RaftConfig config, @Nullable StorageProvider place) {
    if (quiesceAfter == null && !SharedLog.isShared(place)) {
      return 0;
    }
    return !host.transport().supportsHostMessages()
        ? 0
        : (quiesceAfter == null ? config.electionTimeout() : quiesceAfter).toNanos();
  }

  @Nullable Sharing sharing(RaftConfig config, @Nullable StorageProvider place) {
    return restAfterNanos(config, place) > 0 ? sharing : null;
  }

  @Override
  public void tell(NodeId to, HostWord word) {
    Throwable failure =
        Foreign.attempt(
            () -> {
              if (to.equals(host.node())) {
                Runnable unused =
                    host.environment()
                        .schedule(host.environment().nanoTime(), () -> told(to, word));
              } else {
                host.transport().sendHostMessage(to, WordForm.encode(word));
              }
            });
    if (failure != null && !tellFails) {
      LOG.about(host.node(), null)
          .warn(failure, "the transport threw: words to other hosts are lost");
    }
    tellFails = failure != null;
  }

  void told(NodeId from, @Nullable HostWord word) {
    Balancing balancer = balancing;
    if (word instanceof HostWord.Roll roll) {
      rollCall.asked(from, roll);
    } else if (word instanceof HostWord.RollAnswer answer) {
      rollCall.answered(from, answer);
    } else if (word instanceof HostWord.Request request) {
      requestHandler.onPlainRequest(from, request);
    } else if (word instanceof HostWord.Guarded guarded) {
      requestHandler.onGuardedRequest(from, guarded);
    } else if (word instanceof HostWord.Challenge challenge) {
      errands.challenged(from, challenge);
    } else if (word instanceof HostWord.Answer answer) {
      errands.answered(from, answer);
    } else if (word != null && balancer != null) {
      balancer.told(from, word);
    }
  }

  /** Before the groups are closed. */
  void stop() {
    // Neither an exception nor an interrupt from the transport may keep the groups from closing.
    Throwable failure = Foreign.attempt(host.transport()::leaving);
    if (failure != null) {
      LOG.about(host.node(), null).warn(failure, "the transport threw: the call is lost");
    }
    Balancing balancer = balancing;
    if (balancer != null) {
      balancer.stop();
    }
    errands.stop();
  }

  /** Behind them. */
  void closeDirectories() {
    directories.forEach(HostDirectory::close);
  }
}
