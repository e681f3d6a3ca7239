package io.bowline.raft.testkit.cluster;

import io.bowline.raft.RaftConfig;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.testkit.checks.LeaderStepDownChecks;
import io.bowline.raft.testkit.checks.MembershipChangeChecks;
import io.bowline.raft.testkit.checks.ProtocolChecks;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.model.MemberIncarnations;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.checks.model.RequestedMembershipChange;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Prng;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The simulated operators that change the membership. They may request any change at any time,
 * except one that would leave no majority of intact disks, because only disaster recovery could
 * repair that.
 */
public final class MembershipOperators {
  private static final int MOST_AT_ONCE = 3;

  private final Cluster cluster;
  private final ProtocolChecks protocol;
  private final List<OperatorRequest> errands = new ArrayList<>();
  private final LeaderStepDownChecks contact;
  private final MembershipChangeChecks checks;
  private final LeadershipTransferOperator transfers;
  private boolean haveWorked;
  private boolean areGone;
  private boolean preVote = true;
  private boolean checkQuorum = true;

  MembershipOperators(
      Cluster cluster, LeaderStepDownChecks contact, ConfiguredNodeLimits[] bounds) {
    this.checks =
        new MembershipChangeChecks(cluster.simulation(), cluster.protocol(), contact, bounds);
    this.contact = contact;
    this.transfers = new LeadershipTransferOperator(cluster, bounds);
    cluster.network().observe(transfers);
    this.cluster = cluster;
    this.protocol = cluster.protocol();
    protocol
        .budget()
        .plannedBy(() -> alive().stream().map(errand -> errand.wish().plan()).toList());
  }

  /**
   * Returns whether the node in {@code slot} may have appended, but not yet written to disk, an
   * entry that removes {@code id} from the voters.
   */
  boolean unseats(int slot, NodeId id) {
    return alive().stream().anyMatch(errand -> errand.wish().unseats(slot, id));
  }

  private List<OperatorRequest> alive() {
    errands.removeIf(errand -> !errand.mayHappen());
    return errands;
  }

  /** Returns the checks on membership changes. */
  public MembershipChangeChecks checks() {
    return checks;
  }

  /** Returns the operator that requests leadership transfers. */
  public LeadershipTransferOperator transfers() {
    return transfers;
  }

  /** Schedules an immediate lease read on a node. */
  public void readByLease(int slot) {
    cluster.node(slot).withProcess(NodeProcess::readByLease);
  }

  /** Sets the election options that nodes use from their next start. */
  public void configure(boolean withPreVote, boolean withCheckQuorum) {
    preVote = withPreVote;
    checkQuorum = withCheckQuorum;
    if (!withCheckQuorum) {
      contact.leadersMayLeadOn();
    }
  }

  RaftConfig.Builder config() {
    return RaftConfig.builder().preVote(preVote).checkQuorum(checkQuorum);
  }

  /**
   * Stops all retries and new requests until the cluster is healed, so the group must finish
   * pending changes unaided.
   */
  public void goAway() {
    areGone = true;
    errands.forEach(OperatorRequest::givesUp);
  }

  /** Returns whether any membership change has been requested in this run. */
  public boolean haveWorked() {
    return haveWorked;
  }

  /** Returns whether no request, membership change or leadership transfer is in progress. */
  public boolean rest() {
    return errands.stream().allMatch(OperatorRequest::isEnded)
        && protocol.members().rests()
        && transfers.rest();
  }

  /**
   * Returns whether the operators are idle and no request with an unknown outcome can still take
   * effect.
   */
  public boolean areDone() {
    return alive().isEmpty() && rest();
  }

  /** Returns the latest committed membership, or null if no new request is allowed now. */
  public MemberIncarnations.@Nullable Committed read() {
    List<MemberIncarnations.Committed> history = protocol.members().history();
    boolean isBusy = errands.stream().filter(errand -> !errand.isEnded()).count() >= MOST_AT_ONCE;
    return history.isEmpty() || isBusy || (areGone && !cluster.isHealed())
        ? null
        : history.get(history.size() - 1);
  }

  /**
   * Returns whether a machine can be wiped and reused because no possible membership contains its
   * node ID.
   */
  public boolean isFree(int slot) {
    NodeId id = cluster.id(slot);
    return mayBeEmptied(slot)
        && protocol.budget().possible().stream()
            .allMatch(membership -> membership.member(id) == null);
  }

  /**
   * Returns whether a machine's current replica is unneeded, even if an earlier incarnation is
   * still a member.
   */
  boolean mayBeEmptied(int slot) {
    Peer directory = protocol.foundings().directory(slot);
    boolean isNamed =
        directory != null
            && !protocol.isSpoilt(slot)
            && protocol.budget().possible().stream()
                .anyMatch(membership -> ReferenceQuorum.names(membership, directory));
    return !isNamed
        && (cluster.neighbour() == null || slot >= cluster.protocol().foundings().founders())
        && alive().stream().noneMatch(errand -> errand.wish().adds(cluster.id(slot)));
  }

  /**
   * Returns whether a majority of voters would be intact after the change. The result of a request
   * without an expected membership index is predictable only if no other request runs concurrently.
   */
  public boolean mayAsk(RequestedMembershipChange wish) {
    boolean isUnknown =
        alive().stream()
                .map(OperatorRequest::wish)
                .anyMatch(other -> other.readIndex() < 0 && other.concernsVoters())
            || (wish.readIndex() < 0 && !areDone());
    return !wish.concernsVoters()
        || (!isUnknown && ReferenceQuorum.agree(wish.plan(), voter -> isWhole(voter)));
  }

  /**
   * A voter with corrupt snapshots does not count as intact, because it may need a leader to
   * restore its state.
   */
  private boolean isWhole(Member voter) {
    return !protocol.budget().isLost(voter)
        && cluster.node(Names.slot(voter.id())).disk().counts().rotten == 0;
  }

  /** Starts a request in a separate event at the current time. */
  public OperatorRequest ask(RequestedMembershipChange wish, Duration within) {
    OperatorRequest errand = new OperatorRequest(cluster, wish, within);
    haveWorked = true;
    errands.add(errand);
    checks.asked(wish);
    errand.lookLater(0);
    return errand;
  }

  /**
   * Requests changes to the latest committed membership. Returns null if they are not allowed now.
   */
  public @Nullable OperatorRequest ask(List<MemberChange> changes, Duration within) {
    MemberIncarnations.Committed read = read();
    RequestedMembershipChange wish =
        read == null || changes.isEmpty()
            ? null
            : new RequestedMembershipChange(
                changes, read.membership(), read.index(), false, cluster.simulation().now());
    return wish != null && mayAsk(wish) ? ask(wish, within) : null;
  }

  /**
   * Requests a random valid change, retrying while nodes are not ready. Returns null if the drawn
   * change is not applicable.
   */
  public @Nullable OperatorRequest askAnything(Prng random) {
    MemberIncarnations.Committed read = read();
    List<MembershipChangeKind> kinds =
        Stream.of(MembershipChangeKind.values()).filter(MembershipChangeKind::isSensible).toList();
    if (read == null) {
      return null;
    }
    MembershipChangeGenerator draw =
        new MembershipChangeGenerator(cluster, read.membership(), random)
            .draw(kinds.get(random.nextInt(kinds.size())));
    draw.newcomers().forEach(cluster::restart);
    OperatorRequest errand = ask(draw.changes(), Duration.ofSeconds(5));
    return errand == null ? null : errand.insist();
  }
}
