package io.bowline.raft.testkit.faults;

import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftNode;
import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessageCodec;
import io.bowline.raft.model.Payload;
import io.bowline.raft.runtime.compare.HashReport;
import io.bowline.raft.testkit.cluster.Cluster;

/// Runs [LivenessFault.OutvotedLeader]. The state hashes that the leader receives are altered
/// alike, so it is outvoted although its state is right, and every other check still applies. It is
/// restarted after it has had time to give way.
final class OutvotedLeaderScenario {
  private static final long POLL_NANOS = 50_000_000L;
  private static final int GIVE_WAY_TIMEOUTS = 4;

  private final Cluster cluster;
  private final int slot;
  private final ScenarioFaultInjector injector;
  private boolean isOutvoted;

  private OutvotedLeaderScenario(Cluster cluster, int slot) {
    this.cluster = cluster;
    this.slot = slot;
    this.injector = new ScenarioFaultInjector(cluster, slot);
  }

  /// Starts the fault if there is a leader, and returns the action that ends it.
  static Runnable inject(Cluster cluster) {
    int leader = cluster.leaderSlot();
    if (leader < 0) {
      return () -> {};
    }
    OutvotedLeaderScenario scenario = new OutvotedLeaderScenario(cluster, leader);
    cluster.protocol().onHashesAltered(leader);
    cluster.network().alterHostMessages((to, sent) -> to == leader ? alterHash(sent) : sent);
    scenario.awaitVerdict();
    return () -> {
      cluster.network().alterHostMessages((_, sent) -> sent);
      scenario.injector.end();
    };
  }

  private static Payload alterHash(Payload message) {
    if (!(HostMessageCodec.decode(message) instanceof HostMessage.Hashes hashes)) {
      return message;
    }
    HashReport sent = hashes.report();
    HashReport.State state = sent.state();
    HashReport altered =
        new HashReport(
            sent.bootstrapId(),
            sent.sender(),
            sent.stateId(),
            sent.applicationLevel(),
            state == null
                ? null
                : new HashReport.State(state.index(), state.version(), ~state.hash()),
            sent.windows(),
            sent.standing());
    return HostMessageCodec.encode(new HostMessage.Hashes(hashes.group(), altered));
  }

  private void awaitVerdict() {
    RaftNode<?, ?> node = cluster.node(slot).node();
    if (isOutvoted) {
      long timeout = cluster.faultFreePhases().maxElectionTimeoutNanos();
      injector.schedule(GIVE_WAY_TIMEOUTS * timeout, this::restart);
    } else if (node != null) {
      cluster
          .simulation()
          .run(() -> {
            var _ = node.status().thenAccept(this::onStatus);
          });
      injector.schedule(POLL_NANOS, this::awaitVerdict);
    }
  }

  private void onStatus(NodeStatus status) {
    isOutvoted |= status.service().troubleCode().orElse("").equals("outvoted");
  }

  private void restart() {
    if (cluster.node(slot).isLeader()) {
      throw cluster.protocol().fail("OUTVOTED_GIVES_WAY", slot, "is outvoted, but still leads");
    }
    cluster.crash(slot);
    cluster.restart(slot);
    requireUnready();
  }

  private void requireUnready() {
    if (cluster.node(slot).isReady()) {
      throw cluster.protocol().fail("OUTVOTED_STAYS", slot, "serves again after a restart");
    }
    injector.schedule(POLL_NANOS, this::requireUnready);
  }
}
