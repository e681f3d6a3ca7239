package io.bowline.raft.testkit.cluster;

import io.bowline.raft.model.Membership;
import io.bowline.raft.testkit.checks.HeapWalker;
import io.bowline.raft.testkit.checks.IdleCostLimits;
import io.bowline.raft.testkit.checks.LeakChecks;
import io.bowline.raft.testkit.checks.StorageChecks;
import io.bowline.raft.testkit.simulation.Life;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import io.bowline.raft.testkit.simulation.Spent;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * When a run has come to rest and nobody asks for anything, its nodes cost little and hold little:
 * the world has counted what they do, and a walk over their objects finds what they have kept.
 */
public final class IdleResourceChecks {
  /** What was under way when the last call ended is over by then. */
  static final long SETTLE_NANOS = 1_000_000_000L;

  /** An election may take so many, for votes may be split. */
  private static final int ELECTION_TIMEOUTS = 8;

  private static final int LOOKS = 4;
  private static final long LOOK_NANOS = 13_000_000L;

  private static final int WATCHES = 8;
  static final long WATCH_NANOS = 2_000_000_000L;

  private final Simulation simulation;
  private final Cluster cluster;
  private final int groups;

  public IdleResourceChecks(Simulation simulation, Cluster cluster) {
    this.simulation = simulation;
    this.cluster = cluster;
    this.groups = cluster.neighbour() == null ? 1 : 2;
  }

  /** Lets them rest for a while; {@code whole} are the slots of the nodes that are healed. */
  public void check(List<Integer> whole) {
    for (int slot : whole) {
      if (cluster.node(slot).standstill().isOn()) {
        return; // what waits there comes when it is over, and nobody rests before
      }
    }
    long snapshots = snapshots();
    simulation.runUntil(simulation.now() + settleNanos(whole.size() < members()));
    if (!restsFrugally(whole, snapshots)) {
      return;
    }
    for (int slot : whole) {
      SimulatedNode node = cluster.node(slot);
      if (node.isUp()) {
        requireLean(node, whole.size() == members());
        if (!cluster.protocol().isSpoilt(slot)) {
          node.checks().hints().requireProof(Names.DIRECTORY, node.checks().log().last());
        }
      }
    }
    new MembershipViewChecks(cluster).require(whole);
    for (SimulatedClient<?, ?> client : cluster.clients()) {
      Life life = client.life();
      if (life != null && !life.isDead()) { // who crashed holds what it had asked for
        LeakChecks allowed = new LeakChecks(cluster.size(), 1, 0, 0, 0, 0, true);
        requireLean(client.slot(), client.client(), allowed);
      }
    }
  }

  /**
   * False if nobody can say: a broken node came back and is helped, or messages come without end
   * that were on their way for long, which have costs of their own. One that was writing a snapshot
   * ends that first, and its log behind it.
   */
  private boolean restsFrugally(List<Integer> whole, long snapshotsBefore) {
    long snapshots = snapshotsBefore;
    boolean hasElected = false;
    for (int watch = 0; watch < WATCHES; watch++) {
      List<Spent> before = new ArrayList<>();
      whole.forEach(slot -> before.add(cluster.node(slot).spent()));
      List<Object> others = others(whole);
      long late = cluster.network().counts().late();
      long term = simulation.marks().newestTerm;
      long words = cluster.operators().transfers().words();
      simulation.runUntil(simulation.now() + WATCH_NANOS);
      if (!others(whole).equals(others)) {
        return false;
      }
      String excess = excess(whole, before);
      if (cluster.operators().transfers().words() > words) {
        return false; // a voter that stays broken is preferred, and has looked well for long enough
      } else if (excess == null) {
        return true;
      } else if (simulation.marks().newestTerm > term && !hasElected) {
        hasElected =
            true; // who led had lost its quorum before all was whole; a second time is news
      } else if (cluster.network().counts().late() == late && snapshots() == snapshots) {
        throw simulation.failure("COST_AT_REST", excess);
      }
      snapshots = snapshots();
    }
    return false;
  }

  private int members() {
    Membership now = cluster.protocol().members().committed();
    return now == null ? cluster.protocol().foundings().founders() : now.members().size();
  }

  /** In the group of which it has more. */
  private int peers() {
    return Math.max(members(), groups > 1 ? cluster.protocol().foundings().founders() : 0) - 1;
  }

  private long snapshots() {
    return cluster.nodes().stream().mapToLong(node -> node.disk().counts().snapshots).sum();
  }

  private @Nullable String excess(List<Integer> whole, List<Spent> before) {
    for (int i = 0; i < whole.size(); i++) {
      SimulatedNode node = cluster.node(whole.get(i));
      Spent spent = node.spent().since(before.get(i));
      String excess = node.isUp() ? excess(node, spent, members() - whole.size()) : null;
      if (excess != null) {
        return excess;
      }
    }
    return null;
  }

  /** What the broken nodes do: another life, or one that goes on again, is another answer. */
  private List<Object> others(List<Integer> whole) {
    List<Object> all = new ArrayList<>();
    for (SimulatedNode node : cluster.nodes()) {
      if (!whole.contains(node.slot())) {
        all.add(node.lives());
        all.add(node.isUp());
        all.add(node.standstill().isOn());
      }
    }
    return all;
  }

  /** Who led may be among those that stay broken; then the others elect another one first. */
  private long settleNanos(boolean someAreBroken) {
    long timeout = 0;
    for (SimulatedNode node : cluster.nodes()) {
      timeout = Math.max(timeout, node.settings().bounds().electionTimeoutNanos());
    }
    return SETTLE_NANOS + (someAreBroken ? ELECTION_TIMEOUTS * timeout : 0);
  }

  private @Nullable String excess(SimulatedNode node, Spent spent, int broken) {
    String excess =
        IdleCostLimits.of(WATCH_NANOS, peers(), groups, node.settings().bounds())
            .with(broken, simulation.counts().largest())
            .excess(spent, node.leads() || leadsNeighbourAlone(node));
    return excess == null ? null : cluster.id(node.slot()) + " costs " + excess;
  }

  private boolean leadsNeighbourAlone(SimulatedNode node) {
    return groups > 1 && node.slot() == 0 && cluster.protocol().foundings().founders() == 1;
  }

  private void requireLean(SimulatedNode node, boolean allAnswer) {
    StorageChecks log = node.checks();
    long most = groups > 1 ? node.settings().maxBatchBytes() : 0; // the other group's is not seen
    long largest = Math.max(most, Math.max(simulation.counts().largest(), log.largestBatch()));
    long terms = log.log().count(); // an overwrite begins a piece
    long files = node.disk().counts().seals + node.disk().bytes() / (64 << 10) + terms;
    LeakChecks allowed =
        new LeakChecks(
            cluster.size() - 1,
            groups,
            2 * cluster.clients().size(), // one to the leader, one to read from
            files,
            terms,
            Math.max(node.settings().tailCacheBytes(), largest) + 3 * largest,
            allAnswer);
    requireLean(node.slot(), node.node(), allowed);
  }

  /** What waits for its turn at that instant is gone a little later; a leak stays. */
  private void requireLean(int slot, @Nullable Object root, LeakChecks allowed) {
    if (root == null) {
      return;
    }
    String leak = allowed.leak(HeapWalker.of(root));
    for (int looks = 1; leak != null && looks < LOOKS; looks++) {
      simulation.runUntil(simulation.now() + LOOK_NANOS);
      leak = allowed.leak(HeapWalker.of(root));
    }
    if (leak != null) {
      throw simulation.failure("LEAK", "machine " + (slot + 1) + ": " + leak);
    }
  }
}
