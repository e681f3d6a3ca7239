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
 * Those who change the membership of a run. They may ask for anything at any time, but for what
 * would leave the group without a majority of whole disks: from that only a recovery leads back.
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
   * Whether that node may have appended the end of that voter, and not yet given it to its disk.
   */
  boolean unseats(int slot, NodeId id) {
    return alive().stream().anyMatch(errand -> errand.wish().unseats(slot, id));
  }

  private List<OperatorRequest> alive() {
    errands.removeIf(errand -> !errand.mayHappen());
    return errands;
  }

  /** What changes of the membership are held to. */
  public MembershipChangeChecks checks() {
    return checks;
  }

  /** Those of them who move the leadership. */
  public LeadershipTransferOperator transfers() {
    return transfers;
  }

  /** Who runs that node reads by lease in a moment. */
  public void readByLease(int slot) {
    cluster.node(slot).withProcess(NodeProcess::readByLease);
  }

  /** How nodes are configured from their next start on. */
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

  /** Nobody asks again, or for anything else, until the run is healed: the group is on its own. */
  public void goAway() {
    areGone = true;
    errands.forEach(OperatorRequest::givesUp);
  }

  /** Whether any of them has ever asked for something. */
  public boolean haveWorked() {
    return haveWorked;
  }

  /** Whether nobody waits, and the membership stays as it is unless somebody asks. */
  public boolean rest() {
    return errands.stream().allMatch(OperatorRequest::isEnded)
        && protocol.members().rests()
        && transfers.rest();
  }

  /** Whether no leader may still do what it was asked for, either. */
  public boolean areDone() {
    return alive().isEmpty() && rest();
  }

  /** The newest membership that is committed; null while nobody may ask for another one. */
  public MemberIncarnations.@Nullable Committed read() {
    List<MemberIncarnations.Committed> history = protocol.members().history();
    boolean isBusy = errands.stream().filter(errand -> !errand.isEnded()).count() >= MOST_AT_ONCE;
    return history.isEmpty() || isBusy || (areGone && !cluster.isHealed())
        ? null
        : history.get(history.size() - 1);
  }

  /** Whether that machine may get an empty disk: nothing names it, and nobody needs it. */
  public boolean isFree(int slot) {
    NodeId id = cluster.id(slot);
    return mayBeEmptied(slot)
        && protocol.budget().possible().stream()
            .allMatch(membership -> membership.member(id) == null);
  }

  /** Whether its directory of now is needed by nobody, whatever an earlier one of its id is. */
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
   * Whether a majority of the voters behind it is whole. What a wish without an index leads to is
   * known only while it is the only one.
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

  /** One whose snapshots were damaged may need a leader to have a state again. */
  private boolean isWhole(Member voter) {
    return !protocol.budget().isLost(voter)
        && cluster.node(Names.slot(voter.id())).disk().counts().rotten == 0;
  }

  /** An operator sets out, at this instant and in a turn of his own. */
  public OperatorRequest ask(RequestedMembershipChange wish, Duration within) {
    OperatorRequest errand = new OperatorRequest(cluster, wish, within);
    haveWorked = true;
    errands.add(errand);
    checks.asked(wish);
    errand.lookLater(0);
    return errand;
  }

  /** The same for these changes of what is committed; null if nobody may ask for that now. */
  public @Nullable OperatorRequest ask(List<MemberChange> changes, Duration within) {
    MemberIncarnations.Committed read = read();
    RequestedMembershipChange wish =
        read == null || changes.isEmpty()
            ? null
            : new RequestedMembershipChange(
                changes, read.membership(), read.index(), false, cluster.simulation().now());
    return wish != null && mayAsk(wish) ? ask(wish, within) : null;
  }

  /** Somebody insists on a change that can be; null if the one that he thinks of does not fit. */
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
