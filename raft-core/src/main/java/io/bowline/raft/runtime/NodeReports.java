package io.bowline.raft.runtime;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.Effect;
import io.bowline.raft.logging.GuardedLog;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.RaftEvent;
import io.bowline.raft.runtime.NodeEvents.LeaderView;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.RecoveryReport;
import io.bowline.raft.transport.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tells changes of a node to the outside: a line in the log, a figure, an event, and health and
 * ended streams to the transport. Remembers what it last said of the leader.
 */
final class NodeReports {
  private final GroupId group;
  private final NodeId self;
  private final Transport transport;
  private final Foreign foreign;
  private final NodeEvents events;
  private final NodeMetrics metrics;
  private final Vitals vitals;
  private final GuardedLog log;
  private final PeersMet met = new PeersMet();
  private volatile LeaderView view = LeaderView.NONE;

  /** From when no leader is known; the raft stage's, once the core has begun. */
  private Activity election = Activity.NONE;

  /** The last term in which a leader was known. */
  private long ledTerm;

  NodeReports(NodeSetup setup, NodeMetrics metrics, Vitals vitals) {
    this.vitals = vitals;
    this.group = setup.group();
    this.self = setup.core().self();
    this.transport = setup.transport();
    this.foreign = setup.world().foreign();
    this.events = setup.events();
    this.metrics = metrics;
    this.log = setup.world().log(NodeReports.class);
    foreign.subject().term(setup.storage().ballot().term());
  }

  /** Role, term, leader and where it listens, as last told. Any thread. */
  LeaderView view() {
    return view;
  }

  /** Before all else: an alert needs a figure that is 0, where none at all says nothing. */
  void opened() {
    metrics.set("bowline.leader.known", 0);
    metrics.set("bowline.leading", 0);
    metrics.set("bowline.serving", 0);
    metrics.set("bowline.snapshot.bytes", 0);
    metrics.add("bowline.elections.total", 0);
    for (String verdict : List.of("duplicate", "expired", "over_bounds")) {
      metrics.add("bowline.sessions.verdicts.total", "verdict", verdict, 0);
    }
  }

  /** The core is made, of what the storage holds. */
  void started(CoreStatus core, RaftStorage storage) {
    RecoveryReport found = storage.report();
    long before = storage.log().before().index();
    long last = core.last().index();
    log.info(
        last == 0 && core.term() == 0 ? "started" : "resumed",
        "members",
        core.effective().describe(),
        "log",
        last == before ? "empty behind " + last : (before + 1) + " to " + last,
        "committed",
        core.commitIndex(),
        "segmentsRead",
        found.segments(),
        "tornBytes",
        found.tornBytes(),
        "findings",
        found.findings().isEmpty() ? null : found.findings());
    metrics.set("bowline.term", core.term());

    metrics.set("bowline.members", core.effective().members().size());
    election = metrics.begin(Activity.Kind.ELECTION);
  }

  /** The group has all of its initial members, and this node is one of them. */
  void founded(Membership record) {
    log.info("the group is founded, this node is complete", "founding", FoundingId.of(record));
  }

  /** Raft stage: role, term or known leader changed. */
  void roleChanged(Effect.RoleChanged change, @Nullable String leaderAddress) {
    LeaderView before = view;
    view = new LeaderView(change.role(), change.term(), change.leader(), leaderAddress);
    foreign.subject().term(change.term());
    log.info("role changed", "role", change.role(), "leader", change.leader());
    measure(before, view);
    tell(
        RaftEvent.Kind.LEADERSHIP,
        change.role().name().toLowerCase(Locale.ROOT)
            + " in term "
            + change.term()
            + ", leader "
            + (change.leader() == null ? "unknown" : change.leader()));
    events.roleChanged(change.role(), change.term(), change.leader());
  }

  private void tell(RaftEvent.Kind kind, String text) {
    vitals.events().tell(kind, text);
  }

  private void measure(LeaderView before, LeaderView now) {
    long leads = now.role() == NodeRole.LEADER ? 1 : 0;
    metrics.set("bowline.term", now.term());
    metrics.set("bowline.leading", leads);
    metrics.set("bowline.leader.known", now.leader() == null ? 0 : 1);
    if (now.leader() != null && (before.leader() == null || before.term() != now.term())) {
      metrics.add("bowline.elections.total", now.term() == ledTerm ? 0 : 1);
      ledTerm = now.term();
      election.end(now.term(), leads);
      election = Activity.NONE;
    } else if (now.leader() == null && before.leader() != null) {
      election = metrics.begin(Activity.Kind.ELECTION);
    }
  }

  /** That directory answers where the id is dialled, or none does any more. */
  void met(NodeId id, @Nullable Incarnation directory, Membership inForce) {
    String stranger = met.met(id, directory) ? met.doesNotCount(id, inForce) : null;
    if (stranger != null) {
      warn(stranger + "; if its disk was lost, replace it: see docs/operations/members.md");
    }
  }

  /** Raft stage: for so long no leader has been known. */
  void leaderless(long seconds, Membership inForce, Function<NodeId, @Nullable String> complaints) {
    List<String> why = new ArrayList<>(met.voters(self, inForce, complaints));
    Member own = inForce.member(self);
    if (own == null || !own.role().votes()) {
      why.add("this node is no voter");
    }
    why.add("see docs/operations/no-leader.md");
    warn("no leader for " + seconds + " s: " + String.join("; ", why));
  }

  /** Raft stage. */
  void handsOver(String why) {
    log.info("hands over the leadership: " + why);
    tell(RaftEvent.Kind.LEADERSHIP, "hands over: " + why);
  }

  /** Raft stage: the leader may have moved, or be named only now. */
  void leaderIsAt(@Nullable String address) {
    LeaderView before = view;
    view = new LeaderView(before.role(), before.term(), before.leader(), address);
  }

  /** Raft stage: another membership is in force. */
  void membershipChanged(long index, Membership membership) {
    log.info("members changed", "index", index, "members", membership.describe());
    metrics.set("bowline.members", membership.members().size());
    events.membershipChanged(membership);
    tell(
        RaftEvent.Kind.MEMBERSHIP,
        "index " + index + ": " + String.join(", ", membership.describe()));
  }

  /** Raft stage, once. */
  void removed(long index) {
    warn(
        "this node was removed from group "
            + group
            + " at index "
            + index
            + ": it serves nobody and may be stopped; see docs/operations/members.md");
    events.removed(index);
    tell(RaftEvent.Kind.MEMBERSHIP, "this node was removed at index " + index);
  }

  /** Raft stage: what that directory said cannot be, or it answers no more. */
  void reset(Effect.Reset reset) {
    Peer peer = reset.peer();
    foreign.call(
        "the transport",
        () -> {
          boolean ends = !reset.isSilent() || !transport.isAnsweredBy(peer.id());
          log.warn(
              null,
              "streams of "
                  + peer.id()
                  + (ends ? " are ended: " : " stay for other groups: ")
                  + reset.reason(),
              "peer",
              peer);
          if (ends) {
            transport.reset(group, peer, reset.reason());
          }
        });
  }

  /** Raft stage: what another node says contradicts what is committed here (durability P4). */
  void unhealthy(String reason) {
    log.error(null, "the group is unhealthy: " + reason + "; see docs/operations/contradiction.md");
  }

  void warn(String message) {
    log.warn(null, message);
  }

  /** Raft stage: whether the node serves from now on, and if not, why. */
  void serves(Health.@Nullable Trouble trouble) {
    if (trouble == Health.Trouble.DISK_STALLED || trouble == Health.Trouble.APPLY_STUCK) {
      warn("does not serve: " + trouble.meaning());
    }
    boolean isOfDisk =
        trouble == Health.Trouble.DISK_FULL || trouble == Health.Trouble.DISK_STALLED;
    vitals.trouble = trouble;
    tell(
        isOfDisk ? RaftEvent.Kind.DISK : RaftEvent.Kind.HEALTH,
        trouble == null ? "serves" : "does not serve: " + trouble.meaning());
    boolean now = trouble == null;
    metrics.set("bowline.serving", now ? 1 : 0);
    foreign.call("the transport", () -> transport.health(group, now));
    events.serving(now);
  }

  /** The last role of a node that ends, and before it, why it halted. */
  void ended(@Nullable String halted, @Nullable Throwable cause, long lastApplied) {
    if (halted != null) {
      log.error(cause, "node halted: " + halted);
      tell(RaftEvent.Kind.HEALTH, "halted: " + halted);
    } else {
      log.info("stopped", "applied", lastApplied);
    }
    metrics.set("bowline.leading", 0);
    metrics.set("bowline.leader.known", 0);
    events.roleChanged(NodeRole.FOLLOWER, view.term(), null);
  }
}
