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
 * The part that one directory takes in the founding of its group (identity 1 to 10). Words of peers
 * go in, things to do come out, one write at a time. When it is complete it still tells who is of
 * another founding. Open for extension in this package only: a test takes rules out.
 */
public class BootstrapProtocol {
  private final NodeId self;
  private final Membership list;
  private final long listenUntilNanos;
  private final Map<NodeId, PeerBootstrapState> peers = new TreeMap<>();
  private final ConnectedReplicas connected;

  private DirectoryState state;
  private @Nullable Founding writing;

  /** Of a member whose membership names this directory: what it joins by (identity 16). */
  private @Nullable Founding joinedBy;

  private @Nullable String staysOut;
  private @Nullable NodeId twin;
  private long lastNumber;
  private long nowNanos;

  /**
   * Of one start of a directory.
   *
   * @param state what it says of itself, its stored founding included
   * @param list what it was bootstrapped with; of a directory that has joined, its founding record
   * @param listensFirst whether a single member makes sure first that its group is nowhere else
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
          "the list of " + self + " is not what its directory says of itself: " + list);
    }
    this.self = self;
    this.state = state;
    this.list = list;
    this.nowNanos = nowNanos;
    boolean listens = listensFirst && list.members().size() == 1;
    this.listenUntilNanos = listens ? nowNanos + 2 * electionTimeoutNanos : nowNanos;
    this.connected = new ConnectedReplicas(self, state.incarnation());
  }

  /** What is to be said of this directory in each hello and answer: what is durable, no more. */
  public DirectoryState state() {
    return state;
  }

  /** Whether it is complete, durably. */
  public boolean isComplete() {
    return state.founding().isComplete();
  }

  /** Whether a member has named it that founded nothing (identity 16). */
  public boolean hasJoined() {
    return joinedBy != null;
  }

  /** A number for a hello of the runtime's own, as on streams for entries. */
  public long nextNumber() {
    return ++lastNumber;
  }

  /** Whether messages may pass, as far as the founding is concerned. */
  public boolean passes(DirectoryState theirs) {
    return isComplete()
        && theirs.founding().isComplete()
        && BootstrapRecords.same(theirs.founding().record(), state.founding().record());
  }

  /** The first input: what can be done without anybody. */
  public List<BootstrapEffect> start() {
    List<BootstrapEffect> acts = new ArrayList<>();
    if (isSingle() && !isComplete() && nowNanos - listenUntilNanos < 0) {
      acts.add(new BootstrapEffect.WakeAt(listenUntilNanos));
    }
    decide(acts);
    return acts;
  }

  /** A control stream that this host has dialled may carry the group, or may be asked again. */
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

  /** A stream is gone, or carries the group no more. */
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

  /** A hello came, on any stream: what it says counts only once it is asked (identity 5). */
  public List<BootstrapEffect> heard(GroupLink link, DirectoryState theirs) {
    List<BootstrapEffect> acts = new ArrayList<>();
    PeerBootstrapState peer = view(link.peer());
    boolean isNews = !theirs.equals(peer.known);
    judge(link, peer, theirs, acts);
    if (isNews && !isComplete()) {
      greet(peer, acts); // what it answered, or will answer to an older hello, may be out of date
    }
    decide(acts);
    return acts;
  }

  /**
   * A member said that its membership in force names this directory, of which its founding knew
   * nothing (identity 16). That this was so once is never out of date, so nobody has to be asked.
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

  /** An answer came to a hello of that number. */
  public List<BootstrapEffect> answered(GroupLink link, long number, DirectoryState theirs) {
    List<BootstrapEffect> acts = new ArrayList<>();
    PeerBootstrapState peer = view(link.peer());
    if (counts(peer, link, number)) {
      peer.answer = judge(link, peer, theirs, acts) ? theirs : null;
      decide(acts);
    }
    return acts;
  }

  /** What {@link BootstrapEffect.Write} asked for is durable. */
  public List<BootstrapEffect> written() {
    Founding durable = writing;
    if (durable == null) {
      throw new IllegalStateException("nothing is being written");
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
    } else if (staysOut != null) { // heard of while the write was on its way
      acts.add(new BootstrapEffect.StayOut(staysOut));
    }
    greetAll(acts);
    decide(acts);
    return acts;
  }

  /** What a single member waits for (identity 10). */
  public List<BootstrapEffect> time(long now) {
    nowNanos = now;
    List<BootstrapEffect> acts = new ArrayList<>();
    decide(acts);
    return acts;
  }

  /** For operators: how far it is, and for whom it waits. */
  public FoundingStatus status() {
    Stream<NodeId> others = list.members().stream().map(Member::id).filter(id -> !id.equals(self));
    return new BootstrapStatusReporter(state.founding(), connected, twin)
        .of(others, this::view, staysOut);
  }

  // Rules 7 to 9: presence and refusals

  /** Notes which directory is there; returns whether an answer of it may be held. */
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
      return false; // neither founds anything with the other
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

  // Rules 2 to 5 and 10: what is written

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
      if (answer != null && answer.founding().isComplete()) { // held only if it names me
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

  /** The barrier before the first vote (identity 4). */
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

  /** Whether it answers the newest hello to this peer (identity 5). */
  boolean counts(PeerBootstrapState peer, GroupLink link, long number) {
    return link.equals(peer.link) && number == peer.number;
  }

  /** The first member's own, or what it has said: nobody else makes records (identity 2, 3). */
  @Nullable Membership proposed(NodeId first) {
    return first.equals(self) ? made() : taken(first);
  }

  /** The record of just those that have answered, if all have (identity 2). */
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

  /** The record in the first one's answer, if it is of this list and names me (identity 3). */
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

  // Hellos

  /** Older answers count no more: each is asked again for (identity 5). */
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

  /** Of strangers nothing is kept, for they may come under any number of names. */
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
