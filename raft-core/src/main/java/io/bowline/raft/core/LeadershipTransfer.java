package io.bowline.raft.core;

import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.TransferOutcome;
import io.bowline.raft.model.TransferOutcome.Reason;
import io.bowline.raft.model.TransferOutcome.Refused;
import org.jspecify.annotations.Nullable;

/**
 * A hand-over of the leadership from its beginning to its outcome (protocol 28). It outlives the
 * leader that began it, for only a follower can hear who leads next; {@link
 * LeadershipTransferDriver} takes its steps until then. Proposals wait all that time, an election
 * timeout at most.
 */
final class LeadershipTransfer {

  /** The ticket of one that nobody waits for. */
  static final long OWN = 0;

  private final CoreState state;
  private long deadline = Role.NEVER;
  private long ticket;
  private long term;
  private @Nullable NodeId named;

  /** Whether a successor may be campaigning: from then on no refusal is certain. */
  private boolean hasTold;

  LeadershipTransfer(CoreState state) {
    this.state = state;
  }

  /** To that member, or to whichever is ready first. */
  void begin(long ofTicket, @Nullable NodeId to, String why) {
    ticket = ofTicket;
    named = to;
    term = state.term();
    hasTold = false;
    deadline = state.now() + state.config.electionTimeoutNanos();
    state.ask(new Effect.HandsOver(why));
  }

  boolean isUnderWay() {
    return deadline != Role.NEVER;
  }

  long wakeAtNanos() {
    return deadline;
  }

  @Nullable NodeId named() {
    return named;
  }

  void tell(Peer successor) {
    hasTold = true;
    state.sendWhenBallotDurable(successor, new Message.TimeoutNow(state.self(), state.term()));
  }

  /** Behind each step: ends it, if its outcome is known or its time is over. */
  void look(Role role) {
    if (!isUnderWay()) {
      return;
    }
    NodeId leader = role.leader();
    if (state.term() > term && leader != null) {
      boolean isMeant = named == null ? !leader.equals(state.self()) : named.equals(leader);
      end(
          isMeant
              ? new TransferOutcome.Done(leader, state.term())
              : new Refused(Reason.OVERTAKEN, "'" + leader + "' was elected meanwhile", leader));
    } else if (!hasTold && !(role instanceof Leader)) {
      end(new Refused(Reason.NOT_LEADER, state.self() + " leads no longer", leader));
    } else if (state.now() >= deadline) {
      String who = named == null ? "no voter was" : "'" + named + "' was not";
      giveUp(Reason.NOT_CAUGHT_UP, who + " ready within an election timeout: ask again later");
    }
  }

  void giveUp(Reason reason, String why) {
    end(
        hasTold
            ? new TransferOutcome.Unknown(
                "a successor was told to campaign, and was not heard to lead: look who does")
            : new Refused(reason, why, state.self()));
  }

  private void end(TransferOutcome outcome) {
    deadline = Role.NEVER;
    state.ask(new Effect.HandsOver(null));
    answer(ticket, outcome);
  }

  void answer(long ofTicket, TransferOutcome outcome) {
    if (ofTicket != OWN) {
      state.ask(new Effect.Transferred(ofTicket, outcome));
    }
  }
}
