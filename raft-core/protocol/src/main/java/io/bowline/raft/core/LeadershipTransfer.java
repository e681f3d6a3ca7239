package io.bowline.raft.core;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.TransferOutcome;
import io.bowline.raft.model.TransferOutcome.Reason;
import io.bowline.raft.model.TransferOutcome.Refused;
import io.bowline.raft.protocol.Message;
import org.jspecify.annotations.Nullable;

/// Tracks a leadership transfer from its start to its outcome (protocol.md rule 28). It outlives
/// the [Leader] that started it, because the node learns who won only after stepping down. Until
/// then, [LeadershipTransferDriver] performs the steps. Proposals wait during the transfer, for at
/// most one election timeout.
final class LeadershipTransfer {

  /// The request ID used for a transfer whose outcome no caller waits for.
  static final long NO_TICKET = 0;

  private final CoreState state;
  private long deadline = Role.NEVER;
  private long ticket;
  private long term;
  private @Nullable NodeId target;

  /// Whether TimeoutNow was sent. After that, a transfer that times out may still take effect.
  private boolean timeoutNowSent;

  LeadershipTransfer(CoreState state) {
    this.state = state;
  }

  /// Starts a transfer to the given member, or to the first ready voter if `to` is null.
  void begin(long requestTicket, @Nullable NodeId to, String why) {
    ticket = requestTicket;
    target = to;
    term = state.term();
    timeoutNowSent = false;
    deadline = state.now() + state.config.electionTimeoutNanos();
    state.emit(new Effect.TransferInProgress(why));
  }

  boolean isInProgress() {
    return deadline != Role.NEVER;
  }

  long wakeAtNanos() {
    return deadline;
  }

  @Nullable NodeId target() {
    return target;
  }

  void sendTimeoutNow(Peer successor) {
    timeoutNowSent = true;
    state.sendAfterTermAndVote(successor, new Message.TimeoutNow(state.self(), state.term()));
  }

  /// Ends the transfer if its outcome is known or its deadline has passed. Called after every step.
  void checkOutcome(Role role) {
    if (!isInProgress()) {
      return;
    }
    NodeId leader = role.leader();
    if (state.term() > term && leader != null) {
      boolean isIntendedLeader =
          target == null ? !leader.equals(state.self()) : target.equals(leader);
      end(
          isIntendedLeader
              ? new TransferOutcome.Done(leader, state.term())
              : new Refused(Reason.OVERTAKEN, "'" + leader + "' was elected instead", leader));
    } else if (!timeoutNowSent && !(role instanceof Leader)) {
      end(new Refused(Reason.NOT_LEADER, state.self() + " is no longer the leader", leader));
    } else if (state.now() >= deadline) {
      String who = target == null ? "no voter was" : "'" + target + "' was not";
      abort(Reason.NOT_CAUGHT_UP, who + " ready within an election timeout: retry later");
    }
  }

  void abort(Reason reason, String why) {
    end(
        timeoutNowSent
            ? new TransferOutcome.Unknown(
                "a successor was asked to campaign, but the result is unknown: "
                    + "check which node is the leader")
            : new Refused(reason, why, state.self()));
  }

  private void end(TransferOutcome outcome) {
    deadline = Role.NEVER;
    state.emit(new Effect.TransferInProgress(null));
    reportOutcome(ticket, outcome);
  }

  void reportOutcome(long requestTicket, TransferOutcome outcome) {
    if (requestTicket != NO_TICKET) {
      state.emit(new Effect.Transferred(requestTicket, outcome));
    }
  }
}
