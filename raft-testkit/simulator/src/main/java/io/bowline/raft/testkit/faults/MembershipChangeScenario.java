package io.bowline.raft.testkit.faults;

import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.testkit.checks.coverage.MembershipCoverage;
import io.bowline.raft.testkit.checks.model.DurableStateModel;
import io.bowline.raft.testkit.checks.model.ReferenceMembershipHistory;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.checks.model.RequestedMembershipChange;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.DiskCopy;
import io.bowline.raft.testkit.cluster.MembershipChangeGenerator;
import io.bowline.raft.testkit.cluster.MembershipChangeKind;
import io.bowline.raft.testkit.cluster.OperatorRequest;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.faults.MemberFault.Trouble;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Runs a [MemberFault.Change]: reads the membership, requests a change, injects the fault and
/// later undoes it.
final class MembershipChangeScenario {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;

  private final Cluster cluster;
  private final Simulation simulation;
  private final Prng random;
  private final List<Runnable> undoActions = new ArrayList<>();
  private boolean ended;

  private MembershipChangeScenario(Cluster cluster, Prng random) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.random = random;
  }

  /// Starts the scenario and returns an action that undoes the injected fault. The simulated
  /// operator keeps retrying the membership change even after that action has run.
  static Runnable begin(Cluster cluster, MembershipChangeKind kind, Trouble trouble, Prng random) {
    MembershipChangeScenario change = new MembershipChangeScenario(cluster, random);
    ReferenceMembershipHistory.Committed base = cluster.operators().readMembership();
    if (base != null) {
      change.begin(trouble == Trouble.STALE ? change.staleMembership() : base, kind, trouble);
    }
    return change::end;
  }

  private ReferenceMembershipHistory.Committed staleMembership() {
    List<ReferenceMembershipHistory.Committed> history = cluster.protocol().members().history();
    return history.get(Math.max(0, history.size() - 2 - random.nextInt(3)));
  }

  private void begin(
      ReferenceMembershipHistory.Committed base, MembershipChangeKind kind, Trouble trouble) {
    MembershipChangeGenerator generator = generateChange(base, kind);
    int node =
        generator.subject() < 0
            ? random.nextInt(cluster.protocol().bootstrap().initialMemberCount())
            : generator.subject();
    for (int newcomer : generator.newcomers()) {
      if (trouble != Trouble.NODE_IS_AWAY || newcomer != node) {
        cluster.restart(newcomer);
      }
    }
    undoActions.add(() -> generator.newcomers().forEach(cluster::restart));
    OperatorRequest request =
        requestChange(
            base, generator.changes(), trouble != Trouble.STALE && random.nextInt(5) == 0);
    if (request != null) {
      if (random.nextInt(4) == 0) {
        request.disableRetries();
      }
      if (random.nextInt(4) == 0) {
        request.then(_ -> schedule(random.logUniform(MILLI, SECOND), this::addRemoved));
      }
      injectFault(trouble, base, request, node);
      readByLeaseAtEachAppend();
    }
  }

  /// A membership entry ends the leader's lease, but only until the next heartbeat round.
  private void readByLeaseAtEachAppend() {
    Consumer<MembershipAt> watcher =
        _ -> {
          if (cluster.history().readModes().hasLeases() && cluster.leaderSlot() >= 0) {
            schedule(0, () -> cluster.operators().readByLease(cluster.leaderSlot()));
          }
        };
    cluster.protocol().members().watch(watcher);
    undoActions.add(() -> cluster.protocol().members().unwatch(watcher));
  }

  /// Generates a membership change of the requested kind, or of another kind if there is no learner
  /// to promote or machine to add.
  private MembershipChangeGenerator generateChange(
      ReferenceMembershipHistory.Committed base, MembershipChangeKind kind) {
    MembershipChangeGenerator generator =
        new MembershipChangeGenerator(cluster, base.membership(), random).draw(kind);
    return generator.changes().isEmpty()
        ? generator.draw(
            random.nextBoolean() ? MembershipChangeKind.REMOVE : MembershipChangeKind.SEVERAL)
        : generator;
  }

  private @Nullable OperatorRequest requestChange(
      ReferenceMembershipHistory.Committed base, List<MemberChange> changes, boolean withoutIndex) {
    boolean forced = random.nextInt(8) == 0;
    RequestedMembershipChange change =
        new RequestedMembershipChange(
            changes,
            base.membership(),
            withoutIndex && cluster.operators().areDone() ? -1 : base.index(),
            forced,
            simulation.now());
    Duration within = Duration.ofNanos(random.logUniform(SECOND / 2, 4 * SECOND));
    return !changes.isEmpty() && cluster.operators().maySubmit(change)
        ? cluster.operators().submit(change, within)
        : null;
  }

  private void injectFault(
      Trouble trouble,
      ReferenceMembershipHistory.Committed base,
      OperatorRequest request,
      int node) {
    switch (trouble) {
      case NONE, STALE -> {}
      case BACK_AS_COPY -> backUpDepartingMembers(base, request);
      case LEADER_DIES -> atAppend(request, this::crashLeader);
      case LEADER_IS_CUT_OFF -> atAppend(request, _ -> cutOff(cluster.leaderSlot(), -1));
      case LEADER_REACHES_ONE -> atAppend(request, _ -> cutOff(cluster.leaderSlot(), node));
      case NODE_DIES -> atAppend(request, _ -> kill(node));
      case NODE_IS_WIPED ->
          atAppend(
              request,
              _ -> undoActions.add(new DamageFault.Wipe(cluster.id(node)).strike(cluster)));
      case NODE_IS_SLOW ->
          schedule(
              random.nextLong(200 * MILLI),
              () -> cluster.stallDisk(node, random.logUniform(SECOND, 6 * SECOND)));
      case NODE_IS_AWAY -> kill(node);
      case NODE_IS_CUT_OFF -> cutOff(node, -1);
      case OTHER_IS_AWAY -> isolateAnotherVoter(base, request, node);

      case CANCELLED -> cancel(request);
      case RIVAL ->
          schedule(random.logUniform(MILLI / 10, 300 * MILLI), () -> requestCompetingChange(base));
      case TWIN ->
          schedule(
              random.logUniform(MILLI / 10, SECOND),
              () -> requestChange(base, request.change().changes(), false));
    }
  }

  /// Tries to add a removed replica again, as an operator might after removing the wrong node.
  private void addRemoved() {
    ReferenceMembershipHistory.Committed base = cluster.operators().readMembership();
    if (base != null) {
      requestChange(
          base,
          new MembershipChangeGenerator(cluster, base.membership(), random)
              .draw(MembershipChangeKind.ADD_REMOVED)
              .changes(),
          false);
    }
  }

  private void requestCompetingChange(ReferenceMembershipHistory.Committed base) {
    MembershipChangeKind[] kinds = MembershipChangeKind.values();
    MembershipChangeGenerator generator = generateChange(base, kinds[random.nextInt(kinds.length)]);
    generator.newcomers().forEach(cluster::restart);
    requestChange(base, generator.changes(), false);
  }

  /// Runs the action just after the leader appends one of this change's log entries, chosen at
  /// random. A change has up to three: adding learners, entering joint consensus and leaving it.
  /// The action never runs if the chosen entry is not appended.
  private void atAppend(OperatorRequest request, Consumer<MembershipAt> action) {
    RequestedMembershipChange change = request.change();
    int entries = (change.newcomers().isEmpty() ? 0 : 1) + (change.concernsVoters() ? 2 : 0);
    int[] left = {1 + random.nextInt(Math.max(1, entries))};
    Consumer<MembershipAt> watcher =
        entry -> {
          if (--left[0] == 0) {
            schedule(
                random.nextBoolean() ? 0 : random.logUniform(MILLI / 10, 30 * MILLI),
                () -> action.accept(entry));
          }
        };
    cluster.protocol().members().watch(watcher);
    undoActions.add(() -> cluster.protocol().members().unwatch(watcher));
  }

  private void crashLeader(MembershipAt entry) {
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
      cluster.operators().suspend();
    }
    kill(cluster.leaderSlot());
  }

  private void kill(int slot) {
    if (random.nextBoolean()) {
      cluster.crash(slot);
    } else {
      cluster.powerCut(slot, random.nextInt(3) / 2.0);
    }
    schedule(random.logUniform(50 * MILLI, 8 * SECOND), () -> cluster.restart(slot));
    undoActions.add(() -> cluster.restart(slot));
  }

  private void cutOff(int slot, int except) {
    ScenarioFaultInjector injector = new ScenarioFaultInjector(cluster, slot);
    for (int other = 0; other < cluster.size(); other++) {
      injector.setLinkBlocked(other, other != except);
    }
    undoActions.add(injector::end);
  }

  /// Cuts off a voter that the membership change does not concern, and requests the change only
  /// after the leader has had time to notice.
  private void isolateAnotherVoter(
      ReferenceMembershipHistory.Committed base, OperatorRequest request, int node) {
    List<Integer> others =
        ReferenceQuorum.incoming(base.membership()).stream()
            .map(voter -> Names.slot(voter.id()))
            .filter(slot -> slot != node && slot != cluster.leaderSlot())
            .toList();
    if (!others.isEmpty()) {
      cutOff(others.get(random.nextInt(others.size())), -1);
      request.waitFor(random.nextLong(3 * cluster.faultFreePhases().maxElectionTimeoutNanos()));
    }
  }

  private void cancel(OperatorRequest request) {
    if (random.nextBoolean()) {
      atAppend(request, _ -> cancel());
    } else {
      schedule(random.logUniform(MILLI, 500 * MILLI), this::cancel);
    }
  }

  private void cancel() {
    RaftNode<?, ?> leader =
        cluster.leaderSlot() < 0 ? null : cluster.node(cluster.leaderSlot()).node();
    if (leader != null) {
      simulation.run(leader.admin()::cancel);
    }
  }

  /// Copies the disk of each member being removed, and restores the copy shortly after the removal.
  private void backUpDepartingMembers(
      ReferenceMembershipHistory.Committed base, OperatorRequest request) {
    for (Member voter : base.membership().members()) {
      int slot = Names.slot(voter.id());
      DurableStateModel durable = cluster.protocol().node(slot).durable();
      if (request.change().plannedVoters().member(voter.id()) == null
          && !cluster.protocol().corruptionBudget().isLost(voter)
          && !durable.isDown()) {
        DiskCopy copy = DiskCopy.of(cluster, slot);
        request.then(
            _ -> schedule(random.logUniform(10 * MILLI, SECOND), () -> restoreCopy(voter, copy)));
      }
    }
  }

  private void restoreCopy(Member voter, DiskCopy copy) {
    int slot = Names.slot(voter.id());

    boolean isSafe =
        cluster.protocol().bootstrap().replicaExists(voter)
            && cluster.protocol().bootstrap().removedAt(slot) > 0
            && cluster.mayCorruptDisk(slot)
            && copy.vote().equals(cluster.protocol().node(slot).durable().ballot())
            && cluster.protocol().corruptionBudget().othersHoldAllOf(slot);
    if (isSafe) {
      cluster.powerCut(slot, 1);
      copy.installIn(cluster, slot);
      cluster.restart(slot);
      simulation.marks().hit(MembershipCoverage.REMOVED_BACK_AS_COPY);
    }
  }

  private void schedule(long nanos, Runnable next) {
    simulation.world(
        simulation.now() + nanos,
        -1,
        "trouble",
        () -> {
          if (!ended && !cluster.isHealed()) {
            next.run();
          }
        });
  }

  private void end() {
    ended = true;
    undoActions.forEach(Runnable::run);
  }
}
