package io.bowline.raft.runtime.handshake;

import io.bowline.raft.bootstrap.BootstrapEffect;
import io.bowline.raft.bootstrap.BootstrapProtocol;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.storage.BootArchive;
import io.bowline.raft.storage.BootArchive.Verdict;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.ReplicaState;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Identifies the replica at the other end of each link before Raft messages may use that link
/// (identity.md rules 5, 7, 11, 12).
///
/// 1. `Hello`: the dialer sends its identity and boot ID.
/// 2. `Answer`: the acceptor sends its own, and the boot ID it remembers for the dialer.
/// 3. `Confirm`: the dialer sends the boot ID it remembers for the acceptor.
/// 4. `Confirmed`: the acceptor has admitted the link.
///
/// A link is admitted once both replicas have completed the same bootstrap, each has found the boot
/// ID that the other remembers in its own history, and the peer's current boot ID is durable here.
/// A replica whose history lacks that boot ID was restored from a copy and may have forgotten votes
/// and entries. Until bootstrap completes, [BootstrapProtocol] decides when to send a hello.
///
/// Owned by [HandshakeStage]. Not thread-safe.
final class HandshakeProtocol {
  /// Receives the results of handshakes.
  interface Listener {
    /// Performs an action that the bootstrap protocol requested, such as writing a file or setting
    /// a timer. Requests to send handshake messages are not passed here.
    void perform(BootstrapEffect effect);

    /// Reports which replica a handshake found under this node ID. It is a member or could be added
    /// as one. `remote` is null if the replica is no longer reachable.
    void onIdentified(NodeId id, @Nullable ReplicaState remote);

    /// A peer reports that the membership entry at this index removed this replica.
    void onRemoved(long index);

    /// A peer reports that the group needs a higher feature or application level than this node's
    /// software supports.
    void onTooOld(NodeId witness, HandshakeMessage.TooOld message);

    /// Called when a connection that this node opened has completed its handshake and can carry
    /// Raft messages.
    void onConnected(Peer peer, boolean forEntries);

    /// A peer remembers a startup of this replica that the local data directory has no record of,
    /// so the directory was restored from a copy (identity.md rule 12).
    void onRestoredCopy(Peer witness, String reason);

    /// A handshake failed. The same reason may recur with every retry.
    void onFailure(NodeId peer, String reason);
  }

  /// The progress of the handshake on one link.
  private static final class LinkState {
    final GroupLink link;

    /// The ID of the current handshake attempt, taken from the latest `Hello` message of the side
    /// that opened the connection.
    long number;

    /// Whether this node's latest `Hello` or `Answer` message told the peer that this node has
    /// completed the group's bootstrap.
    boolean sentComplete;

    /// Whether this node's latest `Hello` message told the peer that the peer is a member of the
    /// group.
    boolean sentIsMember;

    /// The peer's description of itself.
    @Nullable ReplicaState remote;

    /// The boot ID of the peer's latest startup that this node knew of, as sent to the peer in this
    /// handshake. The peer uses it to check that its own data is not an old copy.
    @Nullable BootId sentBootId;

    /// Whether the latest [Listener#onIdentified] report for the peer's node ID came from this
    /// link.
    boolean identified;

    LinkState(GroupLink link) {
      this.link = link;
    }
  }

  private final GroupId group;
  private final RaftStorage storage;
  private final BootstrapProtocol bootstrap;
  private final PeerBootRegistry bootIds;
  private final Predicate<Incarnation> isMember;
  private final Listener listener;
  private final Map<GroupLink, LinkState> links = new LinkedHashMap<>();

  /// The newest membership known to be committed; null until the core starts.
  private @Nullable Membership committed;

  /// Creates the protocol. `isMember` tests whether a replica is in the latest membership,
  /// committed or not.
  HandshakeProtocol(
      GroupId group,
      RaftStorage storage,
      BootstrapProtocol bootstrap,
      PeerBootRegistry bootIds,
      Predicate<Incarnation> isMember,
      Listener listener) {
    this.group = group;
    this.storage = storage;
    this.bootstrap = bootstrap;
    this.bootIds = bootIds;
    this.isMember = isMember;
    this.listener = listener;
  }

  /// Performs the actions that the bootstrap protocol requested.
  void perform(List<BootstrapEffect> effects) {
    for (BootstrapEffect effect : effects) {
      if (effect instanceof BootstrapEffect.SendHello hello) {
        LinkState state = links.get(hello.link());
        if (state != null) {
          sendHello(state, hello.number());
        }
      } else if (effect instanceof BootstrapEffect.Refuse refuse) {
        LinkState state = links.get(refuse.link());
        if (state != null) {
          refuse(state, refuse.reason());
        }
      } else {
        listener.perform(effect);
      }
    }
  }

  /// Called when this node has completed the group's bootstrap. Starts the handshakes on the
  /// connections for log entries, which wait until then. A node that joined an existing group also
  /// resends its `Answer` messages, because the earlier ones described it as still joining.
  void onBootstrapped() {
    for (LinkState state : List.copyOf(links.values())) {
      if (state.link.isDialled() && state.link.isForEntries()) {
        sendHello(state, bootstrap.nextHelloNumber());
      } else if (bootstrap.hasJoined() && !state.link.isDialled() && state.remote != null) {
        sendAnswer(state, state.remote);
      }
    }
  }

  /// Notifies joining replicas that the new membership includes them (identity.md rule 16).
  void onMembershipChanged() {
    for (LinkState state : List.copyOf(links.values())) {
      ReplicaState known = state.remote;
      if (state.link.isDialled()
          && known != null
          && !known.founding().isComplete()
          && isMember.test(known.incarnation())) {
        sendHello(state, bootstrap.nextHelloNumber());
      }
    }
  }

  /// Notifies the connected replicas that this committed membership excludes them, because they
  /// were removed or their software is too old. Disconnected replicas are notified when they next
  /// connect.
  void onMembershipCommitted(Membership membership) {
    committed = membership;
    List.copyOf(links.values()).forEach(this::dismissIfExcluded);
  }

  private boolean dismissIfExcluded(LinkState state) {
    ReplicaState remote = state.remote;
    if (committed == null || remote == null || state.link.isDialled()) {
      return false;
    }
    HandshakeMessage message = dismissal(committed, remote, state.number);
    if (message != null) {
      send(state, message);
    }
    return message != null;
  }

  /// Builds the rejection for a peer that was removed (identity.md rule 17) or runs too old a
  /// version, or returns null. The peer cannot learn either from the log: a removed replica
  /// receives no entries, and an old one cannot read them.
  private @Nullable HandshakeMessage dismissal(
      Membership membership, ReplicaState remote, long number) {
    OptionalLong removedAt = membership.removedAt(remote.incarnation());
    if (removedAt.isPresent()) {
      return new HandshakeMessage.Removed(
          group, number, remote.incarnation(), removedAt.getAsLong());
    }
    GroupSettings required = membership.settings();
    boolean tooOld =
        remote.featureLevel() < required.featureLevel()
            || remote.applicationLevel() < required.applicationLevel();
    boolean listed =
        membership.members().stream().anyMatch(m -> remote.incarnation().equals(m.incarnation()));
    return tooOld && listed
        ? new HandshakeMessage.TooOld(
            group, number, required.featureLevel(), required.applicationLevel())
        : null;
  }

  private boolean isKnownMember(@Nullable ReplicaState other) {
    return bootstrap.isComplete() && other != null && isMember.test(other.incarnation());
  }

  private void sendHello(LinkState state, long number) {
    state.number = number;
    state.sentComplete = bootstrap.isComplete();
    state.sentIsMember = isKnownMember(state.remote);
    send(state, new HandshakeMessage.Hello(group, number, bootstrap.state(), state.sentIsMember));
  }

  // ---- transport events

  void onOpened(GroupLink link) {
    LinkState state = links.computeIfAbsent(link, LinkState::new);
    if (!link.isForEntries()) {
      perform(bootstrap.linkOpened(link));
    } else if (bootstrap.isComplete()) {
      sendHello(state, bootstrap.nextHelloNumber());
    }
  }

  void onClosed(GroupLink link) {
    LinkState state = links.remove(link);
    if (state != null) {
      perform(bootstrap.linkClosed(link));
      setIdentified(state, false);
    }
  }

  void onMessage(GroupLink link, HandshakeMessage message) {
    LinkState state = links.computeIfAbsent(link, LinkState::new);
    boolean fromDialer =
        message instanceof HandshakeMessage.Hello || message instanceof HandshakeMessage.Confirm;
    if (fromDialer == link.isDialled()) {
      refuse(
          state,
          "handshake message "
              + message.getClass().getSimpleName()
              + " was sent by the wrong end of the connection, which violates the protocol");
      return;
    }
    switch (message) {
      case HandshakeMessage.Hello hello -> onHello(state, hello);
      case HandshakeMessage.Removed removed -> {
        if (removed.directory().equals(bootstrap.state().incarnation())) {
          listener.onRemoved(removed.index());
        }
      }
      // Ignore a late message from an earlier handshake attempt.
      case HandshakeMessage _ when message.number() != state.number -> {}
      case HandshakeMessage.TooOld old -> {
        if (state.remote != null && bootstrap.allowsMessagesWith(state.remote)) {
          listener.onTooOld(link.peer(), old);
        }
      }
      case HandshakeMessage.Answer answer -> onAnswer(state, answer);
      case HandshakeMessage.Confirm confirm -> onConfirm(state, confirm);
      case HandshakeMessage.Confirmed _ -> onConfirmed(state);
    }
  }

  // ---- as the acceptor

  /// Replies to a peer's `Hello`, the first handshake message. The reply is sent even if the peer
  /// is then rejected, because it lets the peer detect that its data directory was restored from a
  /// copy.
  private void onHello(LinkState state, HandshakeMessage.Hello hello) {
    ReplicaState remote = hello.self();
    state.remote = remote;
    state.number = hello.number();
    sendAnswer(state, remote);
    if (dismissIfExcluded(state)) {
      return;
    }
    String stale = describeIfRestored(state, remote);
    if (stale != null) {
      refuse(state, stale);
      return;
    }
    perform(hello.named() ? bootstrap.onAddedToMembership(remote) : List.of());
    perform(bootstrap.onHello(state.link, remote));
    if (bootstrap.allowsMessagesWith(remote)) {
      restartHandshakes(state.link.peer());
    }
  }

  private void sendAnswer(LinkState state, ReplicaState remote) {
    state.sentComplete = bootstrap.isComplete();
    state.sentBootId = bootIds.latest(remote.incarnation());
    send(
        state,
        new HandshakeMessage.Answer(
            group, state.number, bootstrap.state(), isKnownMember(remote), state.sentBootId));
  }

  /// Repeats the handshakes that the peer answered before its bootstrap was complete.
  private void restartHandshakes(NodeId peer) {
    for (LinkState state : List.copyOf(links.values())) {
      ReplicaState known = state.remote;
      if (state.link.isDialled()
          && state.link.peer().equals(peer)
          && known != null
          && !known.founding().isComplete()) {
        state.remote = null;
        sendHello(state, bootstrap.nextHelloNumber());
      }
    }
  }

  private void onConfirm(LinkState state, HandshakeMessage.Confirm confirm) {
    ReplicaState remote = state.remote;
    if (remote == null || !state.sentComplete || !bootstrap.allowsMessagesWith(remote)) {
      refuse(
          state,
          "received the handshake message Confirm too early, before both sides "
              + "completed bootstrap");
    } else if (!Objects.equals(state.sentBootId, bootIds.latest(remote.incarnation()))) {
      // The peer confirmed an outdated answer: a handshake on another connection has since
      // recorded a newer startup of the peer. Send the answer again with that startup.
      sendAnswer(state, remote);
    } else if (verifyOwnBootId(state, remote, confirm.remembered())
        && archiveOwnBootId(state, remote, confirm.remembered(), confirm)) {
      admit(state, remote, new HandshakeMessage.Confirmed(group, state.number));
    }
  }

  // ---- as the dialer

  private void onAnswer(LinkState state, HandshakeMessage.Answer answer) {
    ReplicaState remote = answer.self();
    state.remote = remote;
    String stale = describeIfRestored(state, remote);
    boolean sameGroup = !remote.founding().excludes(bootstrap.state().founding());
    setIdentified(
        state, stale == null && bootstrap.isComplete() && sameGroup && !state.link.isForEntries());
    if (stale != null) {
      refuse(state, stale);
      return;
    }
    boolean wasComplete = bootstrap.isComplete();
    perform(answer.named() ? bootstrap.onAddedToMembership(remote) : List.of());
    perform(
        state.link.isForEntries()
            ? bootstrap.onHello(state.link, remote)
            : bootstrap.onHelloReply(state.link, answer.number(), remote));
    if (!wasComplete || state.number != answer.number()) {
      return;
    }
    if (!bootstrap.allowsMessagesWith(remote)) {
      // Restart the handshake if the peer has completed bootstrap since it answered, or if it has
      // yet to be told that it is a member. The first Hello message cannot tell it that, because
      // this node learns the peer's identity only from the answer (identity.md rule 16).
      if (hasSinceBootstrapped(remote) || (isKnownMember(remote) && !state.sentIsMember)) {
        sendHello(state, bootstrap.nextHelloNumber());
      }
      return;
    }
    if (!state.sentComplete) {
      sendHello(state, bootstrap.nextHelloNumber());
    } else if (verifyOwnBootId(state, remote, answer.remembered())
        && archiveOwnBootId(state, remote, answer.remembered(), answer)) {
      state.sentBootId = bootIds.latest(remote.incarnation());
      send(state, new HandshakeMessage.Confirm(group, state.number, state.sentBootId));
    }
  }

  /// Tells the listener that the replica on this connection is reachable, or no longer is. A loss
  /// is reported only if this connection was the last to report that node ID, so closing an old
  /// connection does not hide a newer one.
  private void setIdentified(LinkState state, boolean identified) {
    NodeId id = state.link.peer();
    if (identified || state.identified) {
      links.values().stream()
          .filter(other -> other.link.peer().equals(id))
          .forEach(other -> other.identified = false);
      state.identified = identified;
      listener.onIdentified(id, identified ? state.remote : null);
    }
  }

  /// Whether the peer's answer is outdated: it says that the peer has not completed bootstrap, but
  /// a message on another connection has already shown that it has.
  private boolean hasSinceBootstrapped(ReplicaState answered) {
    return !answered.founding().isComplete()
        && links.values().stream()
            .map(state -> state.remote)
            .anyMatch(known ->
                known != null
                    && known.incarnation().equals(answered.incarnation())
                    && bootstrap.allowsMessagesWith(known));
  }

  private void onConfirmed(LinkState state) {
    ReplicaState remote = state.remote;
    if (remote == null || !state.sentComplete || !bootstrap.allowsMessagesWith(remote)) {
      refuse(
          state,
          "received the handshake message Confirmed too early, before both sides "
              + "completed bootstrap");
    } else if (!Objects.equals(state.sentBootId, bootIds.latest(remote.incarnation()))) {
      // Restart the handshake, because it checked an outdated startup of the peer. A handshake on
      // another connection has since recorded a newer one.
      sendHello(state, bootstrap.nextHelloNumber());
    } else {
      admit(state, remote, null);
    }
  }

  // ---- checks on both sides

  /// Allows Raft messages on the link once the peer's boot ID, which identifies its current
  /// startup, is stored durably (identity.md rule 11).
  private void admit(LinkState state, ReplicaState remote, @Nullable HandshakeMessage last) {
    long number = state.number;
    bootIds.remember(
        remote.incarnation(),
        remote.start(),
        () -> {
          if (links.get(state.link) != state || state.number != number) {
            return; // the link has closed or its handshake has restarted
          }
          Peer peer = new Peer(state.link.peer(), remote.incarnation());
          callTransport(state, () -> state.link.admit(peer));
          if (last != null) {
            send(state, last);
          }
          if (state.link.isDialled()) {
            listener.onConnected(peer, state.link.isForEntries());
          }
        });
  }

  /// Returns whether the peer may store this replica's boot ID, which must be in the archive first.
  /// If not, `message` is handled again after the write, because other links may have changed what
  /// the checks find.
  private boolean archiveOwnBootId(
      LinkState state, ReplicaState remote, @Nullable BootId remembered, HandshakeMessage message) {
    return bootIds.archiveOwnBootId(
        remote.incarnation(),
        remembered,
        () -> {
          if (links.get(state.link) == state) {
            onMessage(state.link, message);
          }
        });
  }

  /// Checks that this replica has a record of the boot ID that the peer remembers. If not, its data
  /// directory was restored from a copy, unless the records do not reach back that far.
  private boolean verifyOwnBootId(
      LinkState state, ReplicaState remote, @Nullable BootId remembered) {
    if (remembered == null || storage.identity().holds(remembered)) {
      return true;
    }
    Verdict verdict = findInArchive(remote.incarnation(), remembered);
    NodeId peer = state.link.peer();
    Identity self = storage.identity();
    if (verdict == Verdict.FOREIGN) {
      listener.onRestoredCopy(
          new Peer(peer, remote.incarnation()),
          PeerDiagnostics.describeRestoredSelf(peer, remote, remembered, self.current()));
    } else if (verdict == Verdict.UNKNOWN) {
      refuse(state, PeerDiagnostics.describeForgottenBoot(peer, self, remembered));
    }
    return verdict == Verdict.OWN;
  }

  /// Judges a boot ID that the identity's history lacks.
  private Verdict findInArchive(Incarnation peer, BootId remembered) {
    Identity self = storage.identity();
    if (!self.starts().hasForgotten(remembered)) {
      return Verdict.FOREIGN;
    }
    BootArchive archive = storage.bootArchive();
    return archive == null ? Verdict.UNKNOWN : archive.find(self.incarnation(), peer, remembered);
  }

  /// Returns an error message if the peer's boot ID shows that it was restored from a copy,
  /// otherwise null (identity.md rule 12).
  private @Nullable String describeIfRestored(LinkState state, ReplicaState remote) {
    return bootIds.isStale(remote.incarnation(), remote.start())
        ? PeerDiagnostics.describeRestoredPeer(
            state.link.peer(), remote, bootIds.latest(remote.incarnation()))
        : null;
  }

  private void send(LinkState state, HandshakeMessage message) {
    callTransport(state, () -> state.link.sendHandshake(message));
  }

  /// Runs a call to the transport. An exception is not propagated, and has the same effect as a
  /// handshake message lost in the network.
  private void callTransport(LinkState state, Runnable call) {
    Throwable failure = UserCodeGuard.attempt(call);
    if (failure instanceof Error error && UserCodeGuard.isFatal(error)) {
      throw error;
    }
    if (failure != null) {
      listener.onFailure(
          state.link.peer(),
          "the transport threw " + failure + "; the handshake message was dropped");
    }
  }

  private void refuse(LinkState state, String reason) {
    callTransport(state, () -> state.link.refuse(reason));
    listener.onFailure(state.link.peer(), reason);
  }
}
