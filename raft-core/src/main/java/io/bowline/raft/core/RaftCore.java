package io.bowline.raft.core;

import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.LogShape;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.SnapshotMeta;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One node's part in one group, as a function: same inputs, same effects. Routes inputs, holds the
 * rules for all servers, changes roles, answers votes. One thread at a time.
 *
 * <p>It has no clock, thread, disk or network, so any run can be repeated from its inputs. The
 * cost: the runtime has to feed back all that happens, such as each write that has become durable.
 */
public final class RaftCore {
  private final CoreState state;
  private final MessageGuard guard;
  private final LeaderRequestRouter requests;
  private final ReadIndexRequests questions;
  private Role role;
  private boolean started;

  /**
   * A node as it was recovered; its whole log is durable (durability D-h).
   *
   * @param founding the membership at index 0, with all incarnations; later ones are in the log
   */
  public RaftCore(
      CoreConfig config, Ballot ballot, LogShape log, Membership founding, RandomGenerator random) {
    this(config, ballot, log, founding, null, random);
  }

  /**
   * The same, with a snapshot.
   *
   * @param snapshot the newest one; the log holds its last entry, or begins behind it
   */
  public RaftCore(
      CoreConfig config,
      Ballot ballot,
      LogShape log,
      Membership founding,
      @Nullable SnapshotMeta snapshot,
      RandomGenerator random) {
    this.state = new CoreState(config, ballot, log, founding, snapshot, random);
    this.guard = new MessageGuard(state);
    this.requests = new LeaderRequestRouter(state);
    this.questions = new ReadIndexRequests(state);
    this.role = new Follower(state, null);
  }

  /**
   * Takes one input and adds its effects to the list, in the order in which they must start.
   *
   * @return up to there this node's own log is durable, as its entries are now (durability O3)
   */
  public long step(Input input, long nowNanos, List<Effect> effects) {
    state.begin(nowNanos, effects);
    if (!started) {
      started = true;
      state.promise.afterStart();
      role = new Follower(state, null); // its patience begins now
    }
    if (state.config.mayRest() && Quiescence.isEndedBy(input)) {
      role.stir(Quiescence.isCall(input));
    }
    if (input instanceof Input.Receive in) {
      if (!state.disk.hasFailed()) {
        receive(in.message(), new Peer(in.message().from(), in.sender()));
      }
    } else if (input instanceof Input.Sent in) {
      role.sent(in);
    } else if (input instanceof Input.Durable in) {
      if (!state.disk.hasFailed()) {
        state.durable(in.write());
        become(role.durable());
      }
    } else if (input instanceof Input.Propose in) {
      requests.propose(in, role);
    } else if (input instanceof Input.Read in) {
      requests.read(in, role);
    } else if (input instanceof Input.LeaseRead in) {
      requests.read(in, role);
    } else if (input instanceof Input.MemberRead in) {
      questions.add(in);
    } else if (input instanceof Input.Applied in) {
      state.applied(in.index());
    } else if (input instanceof Input.Wake) {
      state.woken();
      if (!state.disk.hasFailed()) {
        become(role.wake());
      }
    } else {
      seldom(input);
    }
    state.handOver.look(role);
    state.saveBallot();
    if (!state.disk.hasFailed()) {
      questions.goOn(role);
      long others = Math.min(state.handOver.wakeAtNanos(), questions.wakeAtNanos(role));
      state.wakeAt(Math.min(role.wakeAtNanos(), others));
    }
    return state.disk.durableIndex();
  }

  /** Snapshots, connections, the disk's troubles, the membership and the leadership. */
  private void seldom(Input input) {
    if (input instanceof Input.Compacted in) {
      state.log.terms().forgetTo(in.index());
    } else if (input instanceof Input.PartSent in) {
      role.partSent(in);
    } else if (input instanceof Input.SnapshotStored in) {
      stored(in);
    } else if (input instanceof Input.SnapshotReceived in) {
      if (role instanceof Follower follower && !state.disk.hasFailed()) { // others need none
        follower.received(in);
      }
    } else if (input instanceof Input.StateLost in) {
      state.lostState(in.lost());
      if (in.lost() && !(role instanceof Follower)) {
        become(new Follower(state, null)); // a node without state serves nobody
      }
    } else if (input instanceof Input.Connected in) {
      state.streams.connected(in.peer());
      role.connected(in.peer());
    } else if (input instanceof Input.SendFailed in) {
      role.sendFailed(in);
    } else if (input instanceof Input.DiskSpace in) {
      state.disk.room(in.available(), state.now());
      become(role.diskSpace(in.available()));
    } else if (input instanceof Input.WriteFailed) {
      state.disk.fail(); // no promise, no vote, no commit from now on (durability D-e)
      become(new Follower(state, null));
    } else if (input instanceof Input.ChangeMembers in) {
      requests.change(in, role);
    } else if (input instanceof Input.Transfer in) {
      requests.transfer(in, role);
    } else if (input instanceof Input.Watch in) {
      requests.watch(in, role);
    } else if (input instanceof Input.LeaderGone in) {
      role.leaderGone(in);
    } else if (input instanceof Input.Heard in) {
      role.heard(in);
    } else if (input instanceof Input.Stir) {
      role.stir(false);
    } else if (input instanceof Input.Lot in) {
      drawn(in.lot());
    } else if (input instanceof Input.CancelChange) {
      role.cancelChange();
    } else if (input instanceof Input.Met in) {
      state.streams.met(in.id(), in.directory());
      role.met();
    } else if (input instanceof Input.Removed) {
      state.members.selfIsRemoved();
      become(new Follower(state, null));
    } else {
      throw new AssertionError("no rule for input " + input);
    }
  }

  /** protocol 39. Without both guards each start would cost a leader that lives. */
  private void drawn(int lot) {
    if (state.config.preVote()
        && state.config.checkQuorum()
        && role instanceof Follower follower
        && follower.leader() == null
        && state.members.fallsOnSelf(lot)) {
      follower.waitsNoLonger();
    }
  }

  /** A picture of this node now. */
  public CoreStatus status() {
    return new CoreStatus(
        state.self(),
        role.name(),
        state.term(),
        state.current().votedFor(),
        role.leader(),
        state.log.last(),
        state.disk.durableIndex(),
        state.commitIndex(),
        state.unhealthy(),
        state.members.effectiveIndex(),
        state.members.effective(),
        state.members.committed(),
        role instanceof Leader leader ? leader.peers() : List.of());
  }

  // ---- messages

  /** Figure 2, "Rules for Servers", from top to bottom. */
  private void receive(Message message, Peer sender) {
    if (isOfRemoved(message, sender) || guard.refuses(message, sender)) {
      return;
    }
    boolean asks = message instanceof Message.PreVote || message instanceof Message.RequestVote;
    if (asks
        && state.promise.binds()) { // whatever its flag or this node's settings say (protocol 31)
      return;
    }
    if (message instanceof Message.PreVote ask) { // asks about a term, claims none
      answerPreVote(ask, sender);
      return;
    }
    if (message instanceof Message.PreVoteReply reply && reply.granted()) { // nobody is there yet
      become(role.receive(reply, sender));
      return;
    }
    if (message instanceof Message.RequestVote ask && isDisruptive(ask.transfer())) {
      return;
    }
    if (message.term() > state.term()) { // all servers, §5.1
      if (message instanceof Message.RequestVote ask && !ask.transfer()) {
        state.backoff.election();
      }
      enterTerm(message.term(), MessageGuard.speaksAsLeader(message) ? sender : null);
    }
    if (message.term() < state.term()) { // receivers' first rule, §5.1
      answerStale(message, sender);
      return;
    }
    // From here on the message speaks for the current term.
    if (message instanceof Message.AppendEntries append) {
      follow(sender).append(append, sender);
    } else if (message instanceof Message.SnapshotChunk chunk) {
      follow(sender).chunk(chunk, sender);
    } else if (message instanceof Message.Heartbeat beat) {
      follow(sender).heartbeat(beat, sender);
    } else if (message instanceof Message.RequestVote ask) {
      answerVote(ask, sender);
    } else if (message instanceof Message.Rest rest) {
      follow(sender).rest(rest, sender);
    } else if (message instanceof Message.TimeoutNow) {
      become(follow(sender).timeoutNow());
    } else if (message instanceof Message.Release) {
      follow(sender).release(sender);
    } else if (message instanceof Message.ReadIndexReply reply) {
      follow(sender).confirmed(reply.index());
      questions.answered(reply);
    } else {
      become(role.receive(message, sender));
    }
  }

  /**
   * identity 14; but the last words of a leader that has removed itself may come behind the proof.
   */
  private boolean isOfRemoved(Message message, Peer sender) {
    return state.members.isRemoved(sender)
        && !((message instanceof Message.TimeoutNow || message instanceof Message.Release)
            && message.term() == state.term()
            && sender.equals(state.current().leader()));
  }

  /** A message of this term's leader: a node that is no follower yet becomes one (§5.2). */
  private Follower follow(Peer leader) {
    state.current().leads(leader);
    if (!(role instanceof Follower)) {
      become(new Follower(state, leader));
    }
    Follower follower = (Follower) role;
    follower.hear(leader);
    return follower;
  }

  /**
   * Thesis §4.2.3: a removed or cut off server must not depose a healthy leader.
   *
   * <p>Without the rule: a node is cut off from the leader alone, and asks the others for votes in
   * a higher term. They would enter that term, and the leader that serves them all would step down.
   */
  private boolean isDisruptive(boolean transfer) {
    return !transfer && state.config.checkQuorum() && role.hearsLeader();
  }

  /** Thesis §9.6: yes, if the vote would be given; neither term nor vote change. */
  private void answerPreVote(Message.PreVote ask, Peer sender) {
    if (isDisruptive(false)) {
      return;
    }
    boolean granted = ask.term() > state.term() && ask.last().atLeastAsUpToDateAs(state.log.last());
    long term = granted ? ask.term() : state.term();
    state.sendWhenBallotDurable(sender, new Message.PreVoteReply(state.self(), term, granted));
    if (granted) {
      role.preVoted(sender);
    }
  }

  /**
   * Figure 2, "RequestVote RPC". Any node may ask: the candidate decides whose votes it counts
   * (identity 13).
   *
   * <p>Without that: a fourth voter was just added and has not yet received the entry that says so.
   * If it refused to vote, and one of the other three is down, nobody could ever be elected.
   */
  private void answerVote(Message.RequestVote ask, Peer sender) {
    TermState term = state.current();
    boolean granted = term.mayVoteFor(sender) && ask.last().atLeastAsUpToDateAs(state.log.last());
    if (granted) {
      term.voteFor(sender);
      if (role instanceof Follower follower) {
        follower.voted();
      } else {
        become(new Follower(state, null));
      }
    }
    state.sendWhenBallotDurable(sender, new Message.VoteReply(state.self(), state.term(), granted));
  }

  private void stored(Input.SnapshotStored part) {
    if (part.term() == state.term() && !state.disk.hasFailed()) {
      state.sendWhenBallotDurable(
          part.from(),
          new Message.SnapshotReply(
              state.self(), part.term(), part.replication(), part.id(), part.offset()));
    }
  }

  /** Tells whomever it would obey that its term is over (identity 14). */
  private void answerStale(Message message, Peer sender) {
    NodeId self = state.self();
    long term = state.term();
    if (message instanceof Message.AppendEntries append) {
      long prev = append.prev().index();
      long last = state.log.lastIndex();
      state.sendWhenBallotDurable(
          sender,
          new Message.AppendReply(self, term, append.replication(), false, prev, last, List.of()));
    } else if (message instanceof Message.SnapshotChunk chunk) {
      state.sendWhenBallotDurable(
          sender, new Message.SnapshotReply(self, term, chunk.replication(), chunk.id(), 0));
    } else if (message instanceof Message.Heartbeat beat) {
      state.sendWhenBallotDurable(
          sender, new Message.HeartbeatReply(self, term, beat.replication(), beat.round()));
    } else if (message instanceof Message.Rest rest) {
      state.sendWhenBallotDurable(sender, new Message.RestReply(self, term, rest.round()));
    } else if (message instanceof Message.RequestVote) {
      state.sendWhenBallotDurable(sender, new Message.VoteReply(self, term, false));
    }
  }

  // ---- roles

  /** All servers, §5.1: a later term makes a follower of every role. */
  private void enterTerm(long term, @Nullable Peer leader) {
    state.enterTerm(term);
    if (leader != null) {
      state.current().leads(leader);
    }
    boolean waitsOn = leader == null && !state.config.preVote();
    become(waitsOn ? Follower.waitingOn(state, role) : new Follower(state, leader));
  }

  /** The role that an input has led to, mostly the same; a new one may end as soon as it begins. */
  private void become(Role next) {
    Role following = next;
    while (following != role) {
      role.end();
      role = following;
      state.tell(role.name(), role.leader());
      following = role.begin();
    }
  }
}
