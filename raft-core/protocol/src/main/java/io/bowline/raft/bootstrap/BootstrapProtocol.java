package io.bowline.raft.bootstrap;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.ReplicaState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// One replica's side of the protocol by which the initial members agree on the group's first
/// membership, the *bootstrap record* (identity.md rules 1 to 10). Inputs are handshake messages
/// and completed writes; outputs are [BootstrapEffect]s.
///
/// A replica starts `FRESH`. The first member of the initial list collects every member's
/// incarnation into a record. Each member persists that record (`WRITTEN`), and becomes `COMPLETE`
/// once all others report the same one. A `JOINING` replica skips these steps and adopts the record
/// of the group that adds it. After completion, this class still rejects peers with a different
/// record.
///
/// At most one write is pending at a time. Not thread-safe. The class is not final so that tests
/// can disable single rules.
public class BootstrapProtocol {
  /// The status of a replica that waits for [#onPermissionGranted].
  public static final String AWAITS_PERMISSION =
      "this replica is empty, and forms a group only on request. If the group is new, run"
          + " 'bowline admin bootstrap'. Otherwise check that the volumes are mounted";

  private final NodeId self;
  private final Membership initialMembers;
  private final Map<NodeId, PeerBootstrapState> peers = new TreeMap<>();
  private final ConnectedReplicas connected;

  private ReplicaState state;
  private @Nullable Founding pendingWrite;

  /// The bootstrap state reported by the existing group that added this replica as a member. This
  /// replica adopts it as its own. Null if no group has added this replica (identity.md rule 16).
  private @Nullable Founding joinState;

  private @Nullable String exclusionReason;
  private @Nullable NodeId duplicateId;
  private long lastHelloNumber;

  /// The permissions in force. The first member creates a record only while there is one.
  private int permissions = 1;

  /// Creates the protocol state when a replica starts.
  ///
  /// @param state the replica's handshake state, including its stored bootstrap state
  /// @param initialMembers the initial member list, or the bootstrap record if the replica joined
  ///   later
  public BootstrapProtocol(NodeId self, ReplicaState state, Membership initialMembers) {
    if (initialMembers.member(self) == null || initialMembers.listHash() != state.listHash()) {
      throw new IllegalArgumentException(
          "the initial member list of "
              + self
              + " does not match its stored identity: "
              + initialMembers);
    }
    this.self = self;
    this.state = state;
    this.initialMembers = initialMembers;
    this.connected = new ConnectedReplicas(self, state.incarnation());
  }

  /// Returns the identity and bootstrap progress that this replica reports to peers in handshakes.
  /// A change appears here only once it is on disk.
  public ReplicaState state() {
    return state;
  }

  /// Returns whether bootstrap is complete and that fact is durable.
  public boolean isComplete() {
    return state.founding().isComplete();
  }

  /// Returns whether an existing group has added this replica since it started (identity.md rule
  /// 16).
  public boolean hasJoined() {
    return joinState != null;
  }

  /// Returns a new sequence number for a handshake request ("hello"), so that the reply can be
  /// matched to it. The runtime also calls this for handshakes that it starts itself, such as on
  /// the streams that carry log entries.
  public long nextHelloNumber() {
    return ++lastHelloNumber;
  }

  /// Returns whether Raft messages may flow: both replicas must have completed bootstrap with the
  /// same first membership.
  public boolean allowsMessagesWith(ReplicaState theirs) {
    return isComplete()
        && theirs.founding().isComplete()
        && BootstrapRecords.same(theirs.founding().record(), state.founding().record());
  }

  /// Adds a permission to create a record, until a matching [#onPermissionEnded].
  public List<BootstrapEffect> onPermissionGranted() {
    permissions++;
    List<BootstrapEffect> effects = new ArrayList<>();
    maybeWriteNextState(effects);
    return effects;
  }

  /// Ends a permission. Ending the initial one before [#start] makes the replica wait (identity.md
  /// rule 10).
  public void onPermissionEnded() {
    permissions--;
  }

  /// Starts the protocol. Must be the first input.
  public List<BootstrapEffect> start() {
    List<BootstrapEffect> effects = new ArrayList<>();
    maybeWriteNextState(effects);
    return effects;
  }

  /// Called when this node's stream for control messages to a peer is ready for a handshake, either
  /// for the first time or for a retry.
  public List<BootstrapEffect> linkOpened(GroupLink link) {
    PeerBootstrapState peer = peers.computeIfAbsent(link.peer(), _ -> new PeerBootstrapState());
    peer.link = link;
    List<BootstrapEffect> effects = new ArrayList<>();
    if (isComplete()) {
      sendHello(peer, effects);
    } else {
      sendHelloToAll(effects);
    }
    return effects;
  }

  /// Handles a stream that has closed or no longer carries this group.
  public List<BootstrapEffect> linkClosed(GroupLink link) {
    connected.closed(link);
    PeerBootstrapState peer = peerState(link.peer());
    if (link.equals(peer.link)) {
      peer.link = null;
      peer.reply = null;
    }
    List<BootstrapEffect> effects = new ArrayList<>();
    checkDuplicateIds(effects);
    maybeWriteNextState(effects);
    return effects;
  }

  /// Handles a handshake request ("hello") from a peer. The request may have been delayed, so the
  /// peer state in it is not trusted to advance the bootstrap. If that state has changed, this
  /// replica sends its own request to get a current answer (identity.md rule 5).
  public List<BootstrapEffect> onHello(GroupLink link, ReplicaState theirs) {
    List<BootstrapEffect> effects = new ArrayList<>();
    PeerBootstrapState peer = peerState(link.peer());
    boolean hasChanged = !theirs.equals(peer.lastReported);
    validatePeer(link, peer, theirs, effects);
    if (hasChanged && !isComplete()) {
      sendHello(peer, effects); // replies to earlier hellos may now be stale
    }
    maybeWriteNextState(effects);
    return effects;
  }

  /// Handles a peer's report that its latest membership includes this replica. This is how a
  /// replica that was not an initial member joins the group. Even a delayed report can be trusted,
  /// because it remains true that the replica was once added (identity.md rule 16).
  public List<BootstrapEffect> onAddedToMembership(ReplicaState theirs) {
    List<BootstrapEffect> effects = new ArrayList<>();
    Membership record = theirs.founding().record();
    boolean isCompatible =
        theirs.founding().isComplete() && !state.founding().excludes(theirs.founding());
    if (!isComplete() && isCompatible && record != null && !includesSelf(record)) {
      joinState = theirs.founding();
      maybeWriteNextState(effects);
    }
    return effects;
  }

  /// Handles a peer's reply to the handshake request that had the given sequence number.
  public List<BootstrapEffect> onHelloReply(GroupLink link, long number, ReplicaState theirs) {
    List<BootstrapEffect> effects = new ArrayList<>();
    PeerBootstrapState peer = peerState(link.peer());
    if (isLatestReply(peer, link, number)) {
      peer.reply = validatePeer(link, peer, theirs, effects) ? theirs : null;
      maybeWriteNextState(effects);
    }
    return effects;
  }

  /// Handles the completion of the pending [BootstrapEffect.Write].
  public List<BootstrapEffect> onWriteDurable() {
    Founding durable = pendingWrite;
    if (durable == null) {
      throw new IllegalStateException(
          "onWriteDurable() was called, but no write of the bootstrap state is pending");
    }
    pendingWrite = null;
    state =
        new ReplicaState(
            state.incarnation(),
            state.start(),
            durable,
            state.listHash(),
            state.featureLevel(),
            state.applicationLevel(),
            state.address());
    List<BootstrapEffect> effects = new ArrayList<>();
    if (durable.isComplete() && durable.record() != null) {
      effects.add(new BootstrapEffect.Completed(durable.record()));
      // While the write was pending, this replica learned that the group was bootstrapped without
      // it. Report that now.
    } else if (exclusionReason != null) {
      effects.add(new BootstrapEffect.Excluded(exclusionReason));
    }
    sendHelloToAll(effects);
    maybeWriteNextState(effects);
    return effects;
  }

  /// Returns the bootstrap progress of this replica and its peers, for operators.
  public FoundingStatus status() {
    return captureStatus().get();
  }

  /// Captures the progress cheaply. Any thread may use the result to build the [#status].
  public Supplier<FoundingStatus> captureStatus() {
    BootstrapStatusReporter reporter =
        new BootstrapStatusReporter(
            state.founding(), connected, duplicateId, exclusionReason, permissions > 0);
    for (Member member : initialMembers.members()) {
      if (!member.id().equals(self)) {
        reporter.addPeer(member.id(), peerState(member.id()));
      }
    }
    return reporter;
  }

  // ---- peer validation (identity.md rules 7 to 9)

  /// Records and validates the state that a peer reported in a handshake. Returns whether this
  /// replica may use that state to advance its own bootstrap.
  private boolean validatePeer(
      GroupLink link, PeerBootstrapState peer, ReplicaState theirs, List<BootstrapEffect> effects) {
    peer.lastReported = theirs;
    peer.hasOtherList = false;
    connected.onHandshake(link, theirs);
    checkDuplicateIds(effects);
    Membership record = theirs.founding().record();
    if (state.founding().excludes(theirs.founding())) {
      effects.add(
          new BootstrapEffect.Refuse(
              link, RejectionMessages.bootstrapIdMismatch(self, state, link.peer(), theirs)));
      return false;
    }
    if (isComplete()) {
      return false;
    }
    if (!isJoining() && theirs.founding().isComplete() && record != null && !includesSelf(record)) {
      if (exclusionReason == null) {
        exclusionReason = RejectionMessages.excluded(self, state, link, theirs);
        if (pendingWrite == null) {
          effects.add(new BootstrapEffect.Excluded(exclusionReason));
        }
      }
      return false;
    }
    if (isJoining() || theirs.founding().state() == Founding.State.JOINING) {
      return false; // a joining replica takes no part in bootstrap
    }
    boolean peerIsComplete = theirs.founding().isComplete();
    long otherHash = peerIsComplete && record != null ? record.listHash() : theirs.listHash();
    if (otherHash != state.listHash()) {
      peer.hasOtherList = true;
      effects.add(
          new BootstrapEffect.Refuse(
              link,
              RejectionMessages.initialListMismatch(self, initialMembers, link.peer(), otherHash)));
      return false;
    }
    return true;
  }

  private void checkDuplicateIds(List<BootstrapEffect> effects) {
    NodeId found = connected.duplicateId();
    if (found != null && !found.equals(duplicateId) && !isComplete()) {
      effects.add(new BootstrapEffect.DuplicateNodeId(found, connected.addresses(found)));
    }
    duplicateId = found;
  }

  // ---- state transitions (identity.md rules 2 to 5 and 10)

  private void maybeWriteNextState(List<BootstrapEffect> effects) {
    if (pendingWrite != null || isComplete() || duplicateId != null) {
      return;
    }
    Founding next = nextState();
    if (next != null) {
      pendingWrite = next;
      effects.add(new BootstrapEffect.Write(next));
    }
  }

  private @Nullable Founding nextState() {
    if (joinState != null) {
      return joinState;
    }
    if (isJoining()) {
      return null;
    }
    for (PeerBootstrapState peer : peers.values()) {
      ReplicaState answer = peer.reply;
      // If a peer has completed bootstrap, adopt its initial membership. This is safe because its
      // reply was kept only if that membership includes this replica.
      if (answer != null && answer.founding().isComplete()) {
        return answer.founding();
      }
    }
    if (exclusionReason != null) {
      return null;
    }
    Membership mine = state.founding().record();
    if (mine != null && allHaveWritten(mine)) {
      return Founding.complete(mine);
    }
    Membership record = proposedRecord(initialMembers.members().getFirst().id());
    if (record == null || (mine != null && BootstrapRecords.sameReplicas(record, mine))) {
      return null;
    }
    return isOnlyMember() ? Founding.complete(record) : Founding.written(record);
  }

  /// Returns whether every other member has persisted this initial membership. A majority is not
  /// enough: one member of the majority could lose its disk and then bootstrap a second group with
  /// the remaining members (identity.md rule 4).
  boolean allHaveWritten(Membership record) {
    for (Member member : record.members()) {
      if (!member.id().equals(self)) {
        ReplicaState answer = peerState(member.id()).reply;
        if (answer == null
            || !answer.incarnation().equals(member.incarnation())
            || !BootstrapRecords.same(answer.founding().record(), record)) {
          return false;
        }
      }
    }
    return true;
  }

  /// Returns whether a reply answers the latest handshake request sent to the peer. Replies to
  /// older requests may describe a state that the peer has since left (identity.md rule 5).
  boolean isLatestReply(PeerBootstrapState peer, GroupLink link, long number) {
    return link.equals(peer.link) && number == peer.helloNumber;
  }

  /// Returns the first membership to persist, or null if there is none yet. Only the member listed
  /// first proposes one, so that no two proposals compete; the others adopt it (identity.md rules
  /// 2, 3).
  @Nullable Membership proposedRecord(NodeId first) {
    return first.equals(self) ? createRecord() : adoptRecord(first);
  }

  /// Builds the group's first membership from the members' handshake replies, or returns null if a
  /// reply or the permission is missing (identity.md rule 2).
  final @Nullable Membership createRecord() {
    if (permissions == 0) {
      return null;
    }
    List<Member> members = new ArrayList<>();
    // Never exceed the requested level, because a higher one would prevent a rollback.
    int level = initialMembers.settings().featureLevel();
    int application = state.applicationLevel();
    for (Member member : initialMembers.members()) {
      ReplicaState one = member.id().equals(self) ? state : peerState(member.id()).reply;
      if (one == null) {
        return null;
      }
      level = Math.min(level, one.featureLevel());
      application = Math.min(application, one.applicationLevel());
      members.add(
          member
              .withIncarnation(one.incarnation())
              .withLevels(one.featureLevel(), one.applicationLevel()));
    }
    return new Membership(members, initialMembers.settings().withLevels(level, application));
  }

  /// Returns the initial membership that the first listed member has proposed, if it matches the
  /// locally configured member list and includes this replica. Otherwise returns null (identity.md
  /// rule 3).
  final @Nullable Membership adoptRecord(NodeId first) {
    ReplicaState answer = peerState(first).reply;
    Membership record = answer == null ? null : answer.founding().record();
    boolean isForMe =
        record != null
            && includesSelf(record)
            && BootstrapRecords.hasAllIncarnations(record)
            && record.listHash() == state.listHash();
    return isForMe ? record : null;
  }

  private boolean includesSelf(Membership record) {
    Member mine = record.member(self);
    return mine != null && state.incarnation().equals(mine.incarnation());
  }

  private boolean isOnlyMember() {
    return initialMembers.members().size() == 1 && !isJoining();
  }

  private boolean isJoining() {
    return state.founding().state() == Founding.State.JOINING;
  }

  // ---- handshakes

  /// Sends every peer a new handshake request. From now on, replies to earlier requests no longer
  /// count (identity.md rule 5).
  private void sendHelloToAll(List<BootstrapEffect> effects) {
    for (PeerBootstrapState peer : peers.values()) {
      sendHello(peer, effects);
    }
  }

  private void sendHello(PeerBootstrapState peer, List<BootstrapEffect> effects) {
    peer.reply = null;
    if (peer.link != null) {
      peer.helloNumber = nextHelloNumber();
      effects.add(new BootstrapEffect.SendHello(peer.link, peer.helloNumber));
    }
  }

  /// Returns the state kept for a peer. For an unknown node, returns a temporary object that is not
  /// stored, so that unknown nodes cannot make the map of peers grow.
  private PeerBootstrapState peerState(NodeId id) {
    PeerBootstrapState known = peers.get(id);
    if (known == null) {
      known = new PeerBootstrapState();
      if (initialMembers.member(id) != null) {
        peers.put(id, known);
      }
    }
    return known;
  }
}
