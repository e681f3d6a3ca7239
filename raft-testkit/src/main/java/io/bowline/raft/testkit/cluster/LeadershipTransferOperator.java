package io.bowline.raft.testkit.cluster;

import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.TransferOutcome;
import io.bowline.raft.testkit.checks.LeadershipTransferChecks;
import io.bowline.raft.testkit.checks.coverage.LeadershipTransferCoverage;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Life;
import io.bowline.raft.testkit.simulation.Marks;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Operators who ask a node to hand over; each outcome comes in time and is true. */
public final class LeadershipTransferOperator implements SimulatedNetwork.Observer {
  private static final long LOOK_NANOS = 150_000_000L;
  private static final long LATE_NANOS = 250_000_000L;

  /** One call at one life of a node. */
  public final class Transfer {
    private final SimulatedNode machine;
    private final Life life;
    private final @Nullable NodeId to;
    private final long askedAt = simulation.now();
    private final long termBefore;
    private final int toldBefore;
    private long runsSince = askedAt;
    private @Nullable TransferOutcome outcome;

    private Transfer(SimulatedNode machine, Life life, @Nullable NodeId to) {
      this.machine = machine;
      this.life = life;
      this.to = to;
      this.termBefore = machine.checks().durable().ballot().term();
      this.toldBefore = told();
    }

    /** How often its node has told the one who is named to take over. */
    private int told() {
      return to != null && cluster.has(to) ? checks.told(machine.slot(), cluster.slot(to)) : 0;
    }

    /** Null while there is none, or if the node has died. */
    public @Nullable TransferOutcome outcome() {
      return outcome;
    }

    public boolean isEnded() {
      return outcome != null || life.isDead();
    }

    @Override
    public String toString() {
      return "the transfer from "
          + cluster.id(machine.slot())
          + " to "
          + (to == null ? "the best one" : to)
          + " of "
          + askedAt / 1e9
          + " s";
    }
  }

  private final Cluster cluster;
  private final Simulation simulation;
  private final LeadershipTransferChecks checks;
  private final List<Transfer> open = new ArrayList<>();

  /** The newest term in which each node has given up its lease. */
  private final long[] releasedIn;

  private long words;

  LeadershipTransferOperator(Cluster cluster, ConfiguredNodeLimits[] bounds) {
    this.cluster = cluster;
    this.releasedIn = new long[bounds.length];
    this.simulation = cluster.simulation();
    this.checks =
        new LeadershipTransferChecks(simulation, cluster.protocol(), bounds, this::hasReason);
  }

  /**
   * Asks the node in that slot to hand over to that one, or to the best one; null if it does not
   * run.
   */
  public @Nullable Transfer ask(int slot, @Nullable NodeId to) {
    SimulatedNode machine = cluster.node(slot);
    RaftNode<?, ?> node = machine.node();
    Life life = machine.life();
    if (node == null || life == null) {
      return null;
    }
    Transfer transfer = new Transfer(machine, life, to);
    open.add(transfer);
    simulation.run(
        () -> {
          CompletableFuture<?> unused =
              (to == null ? node.admin().transfer() : node.admin().transfer(to))
                  .whenComplete(
                      (told, thrown) -> {
                        if (!life.isDead()) {
                          simulation.world(
                              simulation.now(),
                              slot,
                              "operator hears " + told,
                              () -> told(transfer, told, thrown));
                        }
                      });
        });
    look(transfer);
    return transfer;
  }

  /** Whether nobody waits for one. */
  boolean rest() {
    return open.stream().allMatch(Transfer::isEnded);
  }

  /** How many words of hand-overs were sent or heard so far. */
  long words() {
    return words;
  }

  /** Whether the leader's membership prefers one of those voters to it. */
  public boolean leaderWouldYieldTo(List<Integer> slots) {
    Membership members = cluster.protocol().members().committed();
    int leader = cluster.leaderSlot();
    return members != null
        && leader >= 0
        && LeadershipTransferChecks.prefers(members, leader, voter -> isOneOf(slots, voter));
  }

  /** The machine may be a learner, beside a voter of its id whose directory is lost. */
  private boolean isOneOf(List<Integer> slots, Member voter) {
    return slots.contains(cluster.slot(voter.id()))
        && cluster.protocol().foundings().isThere(voter);
  }

  private boolean hasReason(int slot) {
    SimulatedNode machine = cluster.node(slot);
    return machine.isEnding()
        || isHeldUp(machine)
        || open.stream().anyMatch(transfer -> transfer.machine == machine && !transfer.isEnded());
  }

  private static boolean isHeldUp(SimulatedNode machine) {
    SimulatedEnvironment world = machine.environment();
    return machine.standstill().isOn()
        || machine.foreign().misbehaves()
        || (world != null && world.stands());
  }

  @Override
  public void sent(int from, int to, Message message) {
    checks.sent(from, to, message);
    if (message instanceof Message.Release && releasedIn[from] < message.term()) {
      releasedIn[from] = message.term();
      cluster.operators().readByLease(from);
    }
    if (message instanceof Message.Release || message instanceof Message.TimeoutNow) {
      handsOver();
      simulation
          .marks()
          .hitIf(
              message instanceof Message.TimeoutNow && cluster.node(from).isEnding(),
              LeadershipTransferCoverage.HANDED_OVER_AT_CLOSE);
    }
  }

  @Override
  public void received(int from, int to, boolean fromTheDead, Message message) {
    checks.received(from, to, fromTheDead, message);
    if (message instanceof Message.TimeoutNow && message.term() == simulation.marks().newestTerm) {
      handsOver();
    }
  }

  private void handsOver() {
    words++;
    cluster.calm().settleAnew();
  }

  /** It has an election timeout, by a clock that may be slow. */
  private void look(Transfer transfer) {
    if (transfer.isEnded()) {
      open.remove(transfer);
      return;
    }
    SimulatedNode machine = transfer.machine;
    transfer.runsSince = isHeldUp(machine) ? simulation.now() : transfer.runsSince;
    long most = machine.settings().electionTimeoutNanos() * 11 / 10 + LATE_NANOS;
    if (simulation.now() - transfer.runsSince > most) {
      throw simulation.failure(
          "TRANSFER_ENDS_IN_TIME", transfer + " has no outcome after " + most / 1e9 + " s");
    }
    simulation.world(
        simulation.now() + LOOK_NANOS, machine.slot(), "operator", () -> look(transfer));
  }

  private void told(Transfer transfer, @Nullable TransferOutcome told, @Nullable Throwable thrown) {
    if (told == null) {
      throw simulation.failure("THREE_OUTCOMES", transfer + " has ended with " + thrown);
    }
    transfer.outcome = told;
    if (!isTrue(transfer, told)) {
      throw simulation.failure("TRANSFER_IS_TRUE", transfer + " is answered by " + told);
    }
  }

  private boolean isTrue(Transfer transfer, TransferOutcome told) {
    if (told instanceof TransferOutcome.Done done) {
      simulation.marks().hit(LeadershipTransferCoverage.TRANSFER_DONE);
      return cluster.wire().leaderOf(done.term()) == Names.slot(done.leader())
          && done.term() > transfer.termBefore
          && !done.leader().equals(cluster.id(transfer.machine.slot()))
          && (transfer.to == null || transfer.to.equals(done.leader()));
    }
    if (told instanceof TransferOutcome.Refused no) {
      return isTrue(transfer, no.reason());
    }
    simulation.marks().hit(LeadershipTransferCoverage.TRANSFER_UNKNOWN);
    return true;
  }

  private boolean isTrue(Transfer transfer, TransferOutcome.Reason reason) {
    NodeId to = transfer.to;
    int slot = transfer.machine.slot();
    Marks marks = simulation.marks();
    marks.hitIf(
        reason == TransferOutcome.Reason.RUNNING,
        LeadershipTransferCoverage.TRANSFER_WHILE_ONE_RUNS);
    return switch (reason) {
      case SELF -> cluster.id(slot).equals(to);
      case UNKNOWN_MEMBER, NOT_A_VOTER -> {
        marks.hit(LeadershipTransferCoverage.TRANSFER_OF_A_BAD_TARGET);
        yield to == null || wasNoVoter(slot, to, transfer.askedAt);
      }
      case NOT_REACHED, NOT_CAUGHT_UP -> {
        marks.hitIf(
            simulation.now() > transfer.askedAt + LATE_NANOS,
            LeadershipTransferCoverage.TRANSFER_GIVEN_UP);
        yield transfer.told() == transfer.toldBefore;
      }
      case NOT_LEADER -> transfer.told() == transfer.toldBefore;
      case RUNNING, OVERTAKEN, NOT_SERVED -> true;
    };
  }

  /** By some membership that this node may have gone by since then. */
  private boolean wasNoVoter(int slot, NodeId id, long since) {
    List<Membership> all = new ArrayList<>(cluster.protocol().members().since(since));
    Optional.ofNullable(cluster.node(slot).checks().effective()).ifPresent(all::add);
    return all.isEmpty()
        || cluster.operators().unseats(slot, id)
        || all.stream()
            .anyMatch(members -> !rolesOf(members, id).equals(List.of(Member.Role.VOTER)));
  }

  private static List<Member.Role> rolesOf(Membership members, NodeId id) {
    return members.members().stream()
        .filter(member -> member.id().equals(id))
        .map(Member::role)
        .toList();
  }
}
