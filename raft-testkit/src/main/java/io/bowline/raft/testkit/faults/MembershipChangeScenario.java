package io.bowline.raft.testkit.faults;

import io.bowline.raft.RaftNode;
import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.testkit.checks.coverage.MembershipCoverage;
import io.bowline.raft.testkit.checks.model.DurableStateModel;
import io.bowline.raft.testkit.checks.model.MemberIncarnations;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.checks.model.RequestedMembershipChange;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.DiskCopy;
import io.bowline.raft.testkit.cluster.MembershipChangeGenerator;
import io.bowline.raft.testkit.cluster.MembershipChangeKind;
import io.bowline.raft.testkit.cluster.OperatorRequest;
import io.bowline.raft.testkit.faults.MemberFault.Trouble;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link MemberFault.Change}: reads the membership, requests a change, injects the fault and
 * later undoes it.
 */
final class MembershipChangeScenario {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;

  private final Cluster cluster;
  private final Simulation simulation;
  private final Prng random;
  private final List<Runnable> undone = new ArrayList<>();
  private boolean over;

  private MembershipChangeScenario(Cluster cluster, Prng random) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.random = random;
  }

  /**
   * Starts the scenario and returns the action that ends the fault. That action does not stop the
   * operator's retries.
   */
  static Runnable begin(Cluster cluster, MembershipChangeKind kind, Trouble trouble, Prng random) {
    MembershipChangeScenario change = new MembershipChangeScenario(cluster, random);
    MemberIncarnations.Committed read = cluster.operators().read();
    if (read != null) {
      change.begin(trouble == Trouble.STALE ? change.earlier() : read, kind, trouble);
    }
    return change::end;
  }

  private MemberIncarnations.Committed earlier() {
    List<MemberIncarnations.Committed> history = cluster.protocol().members().history();
    return history.get(Math.max(0, history.size() - 2 - random.nextInt(3)));
  }

  private void begin(
      MemberIncarnations.Committed read, MembershipChangeKind kind, Trouble trouble) {
    MembershipChangeGenerator draw = draw(read, kind);
    int node =
        draw.subject() < 0
            ? random.nextInt(cluster.protocol().foundings().founders())
            : draw.subject();
    for (int newcomer : draw.newcomers()) {
      if (trouble != Trouble.NODE_IS_AWAY || newcomer != node) {
        cluster.restart(newcomer);
      }
    }
    undone.add(() -> draw.newcomers().forEach(cluster::restart));
    OperatorRequest errand =
        ask(read, draw.changes(), trouble != Trouble.STALE && random.nextInt(5) == 0);
    if (errand != null) {
      if (random.nextInt(4) == 0) {
        errand.givesUp();
      }
      if (random.nextInt(4) == 0) {
        errand.then(outcome -> later(random.logUniform(MILLI, SECOND), this::addRemoved));
      }
      befall(trouble, read, errand, node);
    }
  }

  /**
   * Generates a change, falling back to another kind if there is no learner to promote or machine
   * to add.
   */
  private MembershipChangeGenerator draw(
      MemberIncarnations.Committed read, MembershipChangeKind kind) {
    MembershipChangeGenerator draw =
        new MembershipChangeGenerator(cluster, read.membership(), random).draw(kind);
    return draw.changes().isEmpty()
        ? draw.draw(
            random.nextBoolean() ? MembershipChangeKind.REMOVE : MembershipChangeKind.SEVERAL)
        : draw;
  }

  private @Nullable OperatorRequest ask(
      MemberIncarnations.Committed read, List<MemberChange> changes, boolean withoutIndex) {
    boolean forced = random.nextInt(8) == 0;
    RequestedMembershipChange wish =
        new RequestedMembershipChange(
            changes,
            read.membership(),
            withoutIndex && cluster.operators().areDone() ? -1 : read.index(),
            forced,
            simulation.now());
    Duration within = Duration.ofNanos(random.logUniform(SECOND / 2, 4 * SECOND));
    return !changes.isEmpty() && cluster.operators().mayAsk(wish)
        ? cluster.operators().ask(wish, within)
        : null;
  }

  private void befall(
      Trouble trouble, MemberIncarnations.Committed read, OperatorRequest errand, int node) {
    switch (trouble) {
      case NONE, STALE -> {}
      case BACK_AS_COPY -> copyAll(read, errand);
      case LEADER_DIES -> atAppend(errand, this::leaderDies);
      case LEADER_IS_CUT_OFF -> atAppend(errand, entry -> cutOff(cluster.leaderSlot(), -1));
      case LEADER_REACHES_ONE -> atAppend(errand, entry -> cutOff(cluster.leaderSlot(), node));
      case NODE_DIES -> atAppend(errand, entry -> kill(node));
      case NODE_IS_WIPED ->
          atAppend(
              errand, entry -> undone.add(new DamageFault.Wipe(cluster.id(node)).strike(cluster)));
      case NODE_IS_SLOW ->
          later(
              random.nextLong(200 * MILLI),
              () -> cluster.stall(node, random.logUniform(SECOND, 6 * SECOND)));
      case NODE_IS_AWAY -> kill(node);
      case NODE_IS_CUT_OFF -> cutOff(node, -1);
      case OTHER_IS_AWAY -> otherIsAway(read, errand, node);

      case CANCELLED -> cancel(errand);
      case RIVAL -> later(random.logUniform(MILLI / 10, 300 * MILLI), () -> rival(read));
      case TWIN ->
          later(
              random.logUniform(MILLI / 10, SECOND),
              () -> ask(read, errand.wish().changes(), false));
    }
  }

  /** Tries to add a removed replica again, as an operator might after removing the wrong node. */
  private void addRemoved() {
    MemberIncarnations.Committed read = cluster.operators().read();
    if (read != null) {
      ask(
          read,
          new MembershipChangeGenerator(cluster, read.membership(), random)
              .draw(MembershipChangeKind.ADD_REMOVED)
              .changes(),
          false);
    }
  }

  private void rival(MemberIncarnations.Committed read) {
    MembershipChangeKind[] kinds = MembershipChangeKind.values();
    MembershipChangeGenerator draw = draw(read, kinds[random.nextInt(kinds.length)]);
    draw.newcomers().forEach(cluster::restart);
    ask(read, draw.changes(), false);
  }

  /**
   * Runs the action at a randomly chosen one of the change's up to three membership entries, if
   * that entry is ever appended.
   */
  private void atAppend(OperatorRequest errand, Consumer<MembershipAt> strikes) {
    RequestedMembershipChange wish = errand.wish();
    int entries = (wish.newcomers().isEmpty() ? 0 : 1) + (wish.concernsVoters() ? 2 : 0);
    int[] left = {1 + random.nextInt(Math.max(1, entries))};
    Consumer<MembershipAt> watcher =
        entry -> {
          if (--left[0] == 0) {
            later(
                random.nextBoolean() ? 0 : random.logUniform(MILLI / 10, 30 * MILLI),
                () -> strikes.accept(entry));
          }
        };
    cluster.protocol().members().watch(watcher);
    undone.add(() -> cluster.protocol().members().unwatch(watcher));
  }

  private void leaderDies(MembershipAt entry) {
    Membership committed = cluster.protocol().members().committed();
    if (cluster.protocol().commitIndex() < entry.id().index() && committed != null) {
      MembershipCoverage other =
          committed.isJoint()
              ? MembershipCoverage.LEADER_DIED_BEFORE_COMMIT_OF_FINAL
              : MembershipCoverage.LEADER_DIED_BEFORE_COMMIT_OF_OTHER;
      simulation
          .marks()
          .hit(
              entry.membership().isJoint()
                  ? MembershipCoverage.LEADER_DIED_BEFORE_COMMIT_OF_JOINT
                  : other);
    }
    if (entry.membership().isJoint() && random.nextInt(3) == 0) {
      cluster.operators().goAway();
    }
    kill(cluster.leaderSlot());
  }

  private void kill(int slot) {
    if (random.nextBoolean()) {
      cluster.crash(slot);
    } else {
      cluster.powerCut(slot, random.nextInt(3) / 2.0);
    }
    later(random.logUniform(50 * MILLI, 8 * SECOND), () -> cluster.restart(slot));
    undone.add(() -> cluster.restart(slot));
  }

  private void cutOff(int slot, int but) {
    ScenarioFaultInjector storm = new ScenarioFaultInjector(cluster, slot);
    for (int other = 0; other < cluster.size(); other++) {
      storm.cut(other, other != but);
    }
    undone.add(storm::end);
  }

  /**
   * Isolates another voter and delays the request, so that the leader can notice the outage first.
   */
  private void otherIsAway(MemberIncarnations.Committed read, OperatorRequest errand, int node) {
    List<Integer> others =
        ReferenceQuorum.incoming(read.membership()).stream()
            .map(voter -> Names.slot(voter.id()))
            .filter(slot -> slot != node && slot != cluster.leaderSlot())
            .toList();
    if (!others.isEmpty()) {
      cutOff(others.get(random.nextInt(others.size())), -1);
      errand.waitFor(random.nextLong(3 * cluster.calm().patienceNanos()));
    }
  }

  private void cancel(OperatorRequest errand) {
    if (random.nextBoolean()) {
      atAppend(errand, entry -> cancel());
    } else {
      later(random.logUniform(MILLI, 500 * MILLI), this::cancel);
    }
  }

  private void cancel() {
    RaftNode<?, ?> leader =
        cluster.leaderSlot() < 0 ? null : cluster.node(cluster.leaderSlot()).node();
    if (leader != null) {
      simulation.run(leader.admin()::cancel);
    }
  }

  /**
   * Copies the disk of each member being removed, and restores the copy shortly after the removal.
   */
  private void copyAll(MemberIncarnations.Committed read, OperatorRequest errand) {
    for (Member voter : read.membership().members()) {
      int slot = Names.slot(voter.id());
      DurableStateModel durable = cluster.protocol().node(slot).durable();
      if (errand.wish().plan().member(voter.id()) == null
          && !cluster.protocol().budget().isLost(voter)
          && !durable.isDown()) {
        DiskCopy copy = DiskCopy.of(cluster, slot);
        errand.then(
            outcome -> later(random.logUniform(10 * MILLI, SECOND), () -> putBack(voter, copy)));
      }
    }
  }

  private void putBack(Member voter, DiskCopy copy) {
    int slot = Names.slot(voter.id());

    boolean isSafe =
        cluster.protocol().foundings().isThere(voter)
            && cluster.protocol().foundings().removedAt(slot) > 0
            && cluster.maySpoil(slot)
            && copy.vote().equals(cluster.protocol().node(slot).durable().ballot())
            && cluster.protocol().budget().othersHoldAllOf(slot);
    if (isSafe) {
      cluster.powerCut(slot, 1);
      copy.into(cluster, slot);
      cluster.restart(slot);
      simulation.marks().hit(MembershipCoverage.REMOVED_BACK_AS_COPY);
    }
  }

  private void later(long nanos, Runnable next) {
    simulation.world(
        simulation.now() + nanos,
        -1,
        "trouble",
        () -> {
          if (!over && !cluster.isHealed()) {
            next.run();
          }
        });
  }

  private void end() {
    over = true;
    undone.forEach(Runnable::run);
  }
}
