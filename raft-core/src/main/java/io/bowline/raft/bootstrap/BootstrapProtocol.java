package io.bowline.raft.bootstrap;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.DirectoryState;
import io.bowline.raft.transport.GroupLink;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One replica's side of the protocol by which the initial members agree on the group's first
 * membership, the <em>bootstrap record</em> (identity 1 to 10). Inputs are handshake messages and
 * completed writes; outputs are {@link BootstrapEffect}s.
 *
 * <p>A replica starts {@code FRESH}. The first member of the initial list collects every member's
 * incarnation into a record. Each member persists that record ({@code WRITTEN}), and becomes {@code
 * COMPLETE} once all others report the same one. A {@code JOINING} replica skips these steps and
 * adopts the record of the group that adds it. After completion, this class still rejects peers
 * with a different record.
 *
 * <p>At most one write is pending at a time. Not thread-safe. The class is not final so that tests
 * can disable single rules.
 */
public class BootstrapProtocol {
  private final NodeId self;
  private final Membership list;
  private final long listenUntilNanos;
  private final Map<NodeId, PeerBootstrapState> peers = new TreeMap<>();
  private final ConnectedReplicas connected;

  private DirectoryState state;
  private @Nullable Founding writing;

  /** The bootstrap state to adopt from the group that added this replica, or null (identity 16). */
  private @Nullable Founding joinedBy;

  private @Nullable String staysOut;
  private @Nullable NodeId twin;
  private long lastNumber;
  private long nowNanos;

  /**
   * Creates the protocol state when a replica starts.
   *
   * @param state the replica's handshake state, including its stored bootstrap state
   * @param list the initial member list, or the bootstrap record if the replica joined later
   * @param listensFirst whether a single initial member waits two election timeouts, in case its
   *     group already exists on other nodes
   */
  public BootstrapProtocol(
      NodeId self,
      DirectoryState state,
      Membership list,
      boolean listensFirst,
      long nowNanos,
      long electionTimeoutNanos) {
    if (list.member(self) == null || list.listHash() != state.listHash()) {
      throw new IllegalArgumentException(
          "the initial member list of " + self + " does not match its stored identity: " + list);
    }
    this.self = self;
    this.state = state;
    this.list = list;
    this.nowNanos = nowNanos;
    boolean listens = listensFirst && list.members().size() == 1;
    this.listenUntilNanos = listens ? nowNanos + 2 * electionTimeoutNanos : nowNanos;
    this.connected = new ConnectedReplicas(self, state.incarnation());
  }

  /** Returns the state to report in handshakes. It includes only durable changes. */
  public DirectoryState state() {
    return state;
  }

  /** Returns whether bootstrap is complete and that fact is durable. */
  public boolean isComplete() {
    return state.founding().isComplete();
  }

  /** Returns whether an existing group has added this replica since it started (identity 16). */
  public boolean hasJoined() {
    return joinedBy != null;
  }

  /**
   * Allocates a hello number. The runtime also uses it for its own hellos, such as on entry
   * streams.
   */
  public long nextNumber() {
    return ++lastNumber;
  }

  /**
   * Returns whether Raft messages may flow: both replicas must be complete, with the same record.
   */
  public boolean passes(DirectoryState theirs) {
    return isComplete()
        && theirs.founding().isComplete()
        && BootstrapRecords.same(theirs.founding().record(), state.founding().record());
  }

  /** Starts the protocol. Must be the first input. */
  public List<BootstrapEffect> start() {
    List<BootstrapEffect> acts = new ArrayList<>();
    if (isSingle() && !isComplete() && nowNanos - listenUntilNanos < 0) {
      acts.add(new BootstrapEffect.WakeAt(listenUntilNanos));
    }
    decide(acts);
    return acts;
  }

  /** Handles an outbound control stream that has become ready for a handshake, or for a retry. */
  public List<BootstrapEffect> linkOpened(GroupLink link) {
    PeerBootstrapState peer = peers.computeIfAbsent(link.peer(), id -> new PeerBootstrapState());
    peer.link = link;
    List<BootstrapEffect> acts = new ArrayList<>();
    if (isComplete()) {
      greet(peer, acts);
    } else {
      greetAll(acts);
    }
    return acts;
  }

  /** Handles a stream that has closed or no longer carries this group. */
  public List<BootstrapEffect> linkClosed(GroupLink link) {
    connected.closed(link);
    PeerBootstrapState peer = view(link.peer());
    if (link.equals(peer.link)) {
      peer.link = null;
      peer.answer = null;
    }
    List<BootstrapEffect> acts = new ArrayList<>();
    noteTwins(acts);
    decide(acts);
    return acts;
  }

  /**
   * Handles a peer's hello on any stream. A hello may be stale, so it cannot advance the bootstrap;
   * a changed state only prompts a new hello to that peer (identity 5).
   */
  public List<BootstrapEffect> heard(GroupLink link, DirectoryState theirs) {
    List<BootstrapEffect> acts = new ArrayList<>();
    PeerBootstrapState peer = view(link.peer());
    boolean isNews = !theirs.equals(peer.known);
    judge(link, peer, theirs, acts);
    if (isNews && !isComplete()) {
      greet(peer, acts); // replies to earlier hellos may now be stale
    }
    decide(acts);
    return acts;
  }

  /**
   * Handles a peer's report that its effective membership includes this replica. A replica that is
   * not in the bootstrap record joins this way. The report needs no confirmation, because having
   * been added never becomes false (identity 16).
   */
  public List<BootstrapEffect> named(DirectoryState theirs) {
    List<BootstrapEffect> acts = new ArrayList<>();
    Membership record = theirs.founding().record();
    boolean isMine =
        theirs.founding().isComplete() && !state.founding().excludes(theirs.founding());
    if (!isComplete() && isMine && record != null && !namesMe(record)) {
      joinedBy = theirs.founding();
      decide(acts);
    }
    return acts;
  }

  /** Handles a peer's reply to the hello with the given number. */
  public List<BootstrapEffect> answered(GroupLink link, long number, DirectoryState theirs) {
    List<BootstrapEffect> acts = new ArrayList<>();
    PeerBootstrapState peer = view(link.peer());
    if (counts(peer, link, number)) {
      peer.answer = judge(link, peer, theirs, acts) ? theirs : null;
      decide(acts);
    }
    return acts;
  }

  /** Handles the completion of the pending {@link BootstrapEffect.Write}. */
  public List<BootstrapEffect> written() {
    Founding durable = writing;
    if (durable == null) {
      throw new IllegalStateException("no bootstrap write is pending");
    }
    writing = null;
    state =
        new DirectoryState(
            state.incarnation(),
            state.start(),
            durable,
            state.listHash(),
            state.featureLevel(),
            state.applicationLevel(),
            state.address());
    List<BootstrapEffect> acts = new ArrayList<>();
    if (durable.isComplete() && durable.record() != null) {
      acts.add(new BootstrapEffect.Completed(durable.record()));
    } else if (staysOut != null) { // excluded while the write was pending
      acts.add(new BootstrapEffect.StayOut(staysOut));
    }
    greetAll(acts);
    decide(acts);
    return acts;
  }

  /** Advances the clock, which may end a single initial member's wait for peers (identity 10). */
  public List<BootstrapEffect> time(long now) {
    nowNanos = now;
    List<BootstrapEffect> acts = new ArrayList<>();
    decide(acts);
    return acts;
  }

  /** Returns the bootstrap progress of this replica and its peers, for operators. */
  public FoundingStatus status() {
    Stream<NodeId> others = list.members().stream().map(Member::id).filter(id -> !id.equals(self));
    return new BootstrapStatusReporter(state.founding(), connected, twin)
        .of(others, this::view, staysOut);
  }

  // ---- peer validation (identity 7 to 9)

  /** Records and validates a peer's state. Returns whether the state may count toward bootstrap. */
  private boolean judge(
      GroupLink link, PeerBootstrapState peer, DirectoryState theirs, List<BootstrapEffect> acts) {
    peer.known = theirs;
    peer.hasOtherList = false;
    connected.said(link, theirs);
    noteTwins(acts);
    Membership record = theirs.founding().record();
    if (state.founding().excludes(theirs.founding())) {
      acts.add(
          new BootstrapEffect.Refuse(
              link, RejectionMessages.anotherFounding(self, state, link.peer(), theirs)));
      return false;
    }
    if (isComplete()) {
      return false;
    }
    if (!isJoining() && theirs.founding().isComplete() && record != null && !namesMe(record)) {
      if (staysOut == null) {
        staysOut = RejectionMessages.foundedWithout(self, state, link, theirs);
        if (writing == null) {
          acts.add(new BootstrapEffect.StayOut(staysOut));
        }
      }
      return false;
    }
    if (isJoining() || theirs.founding().state() == Founding.State.JOINING) {
      return false; // a joining replica takes no part in bootstrap
    }
    boolean isOfRecord = theirs.founding().isComplete();
    long otherHash = isOfRecord && record != null ? record.listHash() : theirs.listHash();
    if (otherHash != state.listHash()) {
      peer.hasOtherList = true;
      acts.add(
          new BootstrapEffect.Refuse(
              link, RejectionMessages.otherList(self, list, link.peer(), otherHash)));
      return false;
    }
    return true;
  }

  private void noteTwins(List<BootstrapEffect> acts) {
    NodeId found = connected.twin();
    if (found != null && !found.equals(twin) && !isComplete()) {
      acts.add(new BootstrapEffect.Twins(found, connected.addresses(found)));
    }
    twin = found;
  }

  // ---- state transitions (identity 2 to 5 and 10)

  private void decide(List<BootstrapEffect> acts) {
    if (writing != null || isComplete() || twin != null) {
      return;
    }
    Founding next = next();
    if (next != null) {
      writing = next;
      acts.add(new BootstrapEffect.Write(next));
    }
  }

  private @Nullable Founding next() {
    if (joinedBy != null) {
      return joinedBy;
    }
    if (isJoining()) {
      return null;
    }
    for (PeerBootstrapState peer : peers.values()) {
      DirectoryState answer = peer.answer;
      // kept only if its record includes this replica
      if (answer != null && answer.founding().isComplete()) {
        return answer.founding();
      }
    }
    if (staysOut != null || nowNanos - listenUntilNanos < 0) {
      return null;
    }
    Membership mine = state.founding().record();
    if (mine != null && allHaveWritten(mine)) {
      return Founding.complete(mine);
    }
    Membership record = proposed(list.members().get(0).id());
    if (record == null || (mine != null && BootstrapRecords.sameDirectories(record, mine))) {
      return null;
    }
    return isSingle() ? Founding.complete(record) : Founding.written(record);
  }

  /**
   * Returns whether every other member has persisted the record. A majority is not enough: one of
   * its members could lose its disk and bootstrap a second group with the rest (identity 4).
   */
  boolean allHaveWritten(Membership record) {
    for (Member member : record.members()) {
      if (!member.id().equals(self)) {
        DirectoryState answer = view(member.id()).answer;
        if (answer == null
            || !answer.incarnation().equals(member.incarnation())
            || !BootstrapRecords.same(answer.founding().record(), record)) {
          return false;
        }
      }
    }
    return true;
  }

  /** Returns whether a reply answers the latest hello. Older replies may be stale (identity 5). */
  boolean counts(PeerBootstrapState peer, GroupLink link, long number) {
    return link.equals(peer.link) && number == peer.number;
  }

  /**
   * Returns the record to persist, or null if there is none yet. Only the first member creates
   * records, so that no two compete; the others adopt its record (identity 2, 3).
   */
  @Nullable Membership proposed(NodeId first) {
    return first.equals(self) ? made() : taken(first);
  }

  /** Builds a record from the members' replies, or returns null if one is missing (identity 2). */
  final @Nullable Membership made() {
    List<Member> members = new ArrayList<>();
    int level = state.featureLevel();
    int application = state.applicationLevel();
    for (Member member : list.members()) {
      DirectoryState one = member.id().equals(self) ? state : view(member.id()).answer;
      if (one == null) {
        return null;
      }
      level = Math.min(level, one.featureLevel());
      application = Math.min(application, one.applicationLevel());
      members.add(member.named(one.incarnation()).able(one.featureLevel(), one.applicationLevel()));
    }
    return new Membership(members, list.settings().withLevels(level, application));
  }

  /**
   * Returns the first member's record if it matches the initial list and includes this replica,
   * otherwise null (identity 3).
   */
  final @Nullable Membership taken(NodeId first) {
    DirectoryState answer = view(first).answer;
    Membership record = answer == null ? null : answer.founding().record();
    boolean isForMe =
        record != null
            && namesMe(record)
            && BootstrapRecords.namesAll(record)
            && record.listHash() == state.listHash();
    return isForMe ? record : null;
  }

  private boolean namesMe(Membership record) {
    Member mine = record.member(self);
    return mine != null && state.incarnation().equals(mine.incarnation());
  }

  private boolean isSingle() {
    return list.members().size() == 1 && !isJoining();
  }

  private boolean isJoining() {
    return state.founding().state() == Founding.State.JOINING;
  }

  // ---- handshakes

  /** Sends every peer a new hello, which invalidates all earlier replies (identity 5). */
  private void greetAll(List<BootstrapEffect> acts) {
    for (PeerBootstrapState peer : peers.values()) {
      greet(peer, acts);
    }
  }

  private void greet(PeerBootstrapState peer, List<BootstrapEffect> acts) {
    peer.answer = null;
    if (peer.link != null) {
      peer.number = nextNumber();
      acts.add(new BootstrapEffect.Greet(peer.link, peer.number));
    }
  }

  /**
   * Returns a peer's state. An unknown node gets a temporary object, which keeps the map bounded.
   */
  private PeerBootstrapState view(NodeId id) {
    PeerBootstrapState known = peers.get(id);
    if (known == null) {
      known = new PeerBootstrapState();
      if (list.member(id) != null) {
        peers.put(id, known);
      }
    }
    return known;
  }
}
