package io.bowline.raft;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.runtime.MemberDesk;
import io.bowline.raft.runtime.MemberDesk.Step;
import io.bowline.raft.threads.StackRoom;
import io.bowline.raft.transport.DirectoryState;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Changes of a group's members, by its leader. Each wish goes on until it is done, refused, or out
 * of time, and may be repeated: where it is true already nothing is changed. Safe from any thread;
 * no method blocks. Each future completes once, never exceptionally, on the callback executor.
 */
public final class RaftAdmin {
  private final RaftNode<?, ?> node;
  private final Duration timeout;
  private final boolean force;

  RaftAdmin(RaftNode<?, ?> node, Duration timeout, boolean force) {
    this.node = node;
    this.timeout = timeout;
    this.force = force;
  }

  /**
   * The same with another time for each wish.
   *
   * @param longest of catching up and each wait; by default a minute
   * @return another one over the same node
   */
  public RaftAdmin within(Duration longest) {
    return new RaftAdmin(node, longest, force);
  }

  /**
   * The same, without the refusals {@link Reason#NOT_CAUGHT_UP} and {@link Reason#NO_QUORUM}: the
   * group may serve nobody afterwards.
   *
   * @return another one over the same node
   */
  public RaftAdmin forced() {
    return new RaftAdmin(node, timeout, true);
  }

  /**
   * Adds a voter: a node that {@linkplain GroupBuilder#join joins}, or that stays out for its
   * directory is none of the group's, becomes a learner, catches up, and counts from then on
   * (thesis §4.2.1). One that fails leaves a learner, which {@link #remove} removes.
   *
   * @param id of the node
   * @param address where its transport listens
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> add(NodeId id, String address) {
    return fulfil(learner(id, address), of(id, MemberChange.Promote::new));
  }

  /**
   * Adds a learner: it has all that the group has, and never counts.
   *
   * @param id of a node that {@linkplain GroupBuilder#join joins}
   * @param address where its transport listens
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> addLearner(NodeId id, String address) {
    return fulfil(learner(id, address));
  }

  /**
   * Makes a voter of a learner, once it has caught up.
   *
   * @param id of the learner
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> promote(NodeId id) {
    return fulfil(of(id, MemberChange.Promote::new));
  }

  /**
   * Makes a learner of a voter. A leader that is demoted does it, and makes room.
   *
   * @param id of the voter
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> demote(NodeId id) {
    return fulfil(of(id, MemberChange.Demote::new));
  }

  /**
   * Removes a member; its directory never is one again (identity 17). A leader that is removed does
   * it, and makes room.
   *
   * @param id of the member
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> remove(NodeId id) {
    return fulfil(of(id, MemberChange.Remove::new));
  }

  /**
   * Puts one voter in the place of another, in one step: at no time may fewer nodes fail than
   * before.
   *
   * @param old goes when the new one has caught up
   * @param id of a node that {@linkplain GroupBuilder#join joins}
   * @param address where its transport listens
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> replace(NodeId old, NodeId id, String address) {
    Step exchange =
        now -> {
          Member gone = now.effective().member(old);
          Member next = now.effective().member(id);
          if (next == null || next.peer() == null) {
            return null;
          }
          MemberChange promote = new MemberChange.Promote(next.peer());
          return gone == null || gone.peer() == null
              ? List.of(promote)
              : List.of(promote, new MemberChange.Remove(gone.peer()));
        };
    return old.equals(id)
        ? refused("'" + old + "' cannot take its own place: remove it and add it anew")
        : fulfil(learner(id, address), exchange);
  }

  /**
   * Says where a member is found from now on.
   *
   * @param id of the member
   * @param address where its transport listens
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> move(NodeId id, String address) {
    return fulfil(of(id, peer -> new MemberChange.Move(peer, address)));
  }

  /**
   * Describes a member to the others; see {@link Member}.
   *
   * @param id of the member
   * @param priority higher is preferred as leader
   * @param attributes in place of those that it has
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> describe(
      NodeId id, int priority, List<String> attributes) {
    List<String> all = List.copyOf(attributes);
    return fulfil(of(id, peer -> new MemberChange.Describe(peer, priority, all)));
  }

  /**
   * Changes what is the same for all members.
   *
   * @param settings in place of those in force
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> set(GroupSettings settings) {
    return fulfil(now -> List.of(new MemberChange.Settings(settings)));
  }

  // ---- steps

  /** One change of a member that must be there. */
  private static Step of(NodeId id, Function<Peer, MemberChange> change) {
    return now -> {
      Member member = now.effective().member(id);
      Peer peer = member == null ? null : member.peer();
      return peer == null ? List.of(new MemberChange.Unknown(id)) : List.of(change.apply(peer));
    };
  }

  /**
   * Waits for the node's own word that it joins, which names its directory. Under a member's id the
   * core decides: that member at its own address is there already, all else is refused.
   */
  private Step learner(NodeId id, String address) {
    MemberDesk desk = node.runtime().members();
    return now -> {
      DirectoryState directory = desk.joining(id);
      if (directory != null) {
        Peer peer = new Peer(id, directory.incarnation());
        return List.of(new MemberChange.AddLearner(peer, address, directory.featureLevel()));
      }
      Member member = now.effective().member(id);
      if (member != null && member.peer() != null) {
        return List.of(new MemberChange.AddLearner(member.peer(), address, member.featureLevel()));
      }
      desk.invite(id, address);
      return null;
    };
  }

  private CompletableFuture<MembershipOutcome> fulfil(Step... steps) {
    StackRoom.require();
    CompletableFuture<MembershipOutcome> told = new CompletableFuture<>();
    long deadline = node.nanoTime() + timeout.toNanos();
    node.runtime().members().fulfil(List.of(steps), force, deadline, told::complete);
    return told;
  }

  private static CompletableFuture<MembershipOutcome> refused(String why) {
    return CompletableFuture.completedFuture(new Refused(Reason.INVALID, why));
  }
}
