package io.bowline.raft.core;

import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.TransferOutcome;

/// Passes leader-only requests to the [Leader], and refuses them in any other role.
final class LeaderRequestRouter {
  private final CoreState state;

  LeaderRequestRouter(CoreState state) {
    this.state = state;
  }

  void propose(Input.Propose proposal, Role role) {
    if (role instanceof Leader leader) {
      leader.propose(proposal);
    } else {
      state.refuse(proposal.ticket(), new Refusal.NotLeader());
    }
  }

  void read(Input.Read read, Role role) {
    if (role instanceof Leader leader) {
      leader.read(read);
    } else {
      state.refuse(read.ticket(), new Refusal.NotLeader());
    }
  }

  void read(Input.LeaseRead read, Role role) {
    if (!(role instanceof Leader leader)) {
      state.refuse(read.ticket(), new Refusal.NotLeader());
    } else if (state.members.effective().settings().leaseBoundNanos() == 0) {
      String why =
          "leaseBound=0 disables lease reads in this group: set leaseBound, or use "
              + "linearizable()";
      state.refuse(read.ticket(), new Refusal.Invalid(why));
    } else {
      leader.read(read);
    }
  }

  void watch(Input.Watch watch, Role role) {
    if (role instanceof Leader leader) {
      leader.watches.add(watch);
    } else {
      state.refuse(watch.ticket(), new Refusal.NotLeader());
    }
  }

  void change(Input.ChangeMembers change, Role role) {
    if (role instanceof Leader leader) {
      leader.changeMembership(change);
    } else {
      Refused refused = new Refused(Reason.NOT_LEADER, notLeaderMessage(role), role.leader());
      state.emit(new Effect.MembersAnswered(change.ticket(), refused));
    }
  }

  void transfer(Input.Transfer transfer, Role role) {
    if (role instanceof Leader leader) {
      leader.transfers.request(transfer);
    } else {
      state.transfer.reportOutcome(
          transfer.ticket(),
          new TransferOutcome.Refused(
              TransferOutcome.Reason.NOT_LEADER, notLeaderMessage(role), role.leader()));
    }
  }

  private String notLeaderMessage(Role role) {
    NodeId other = role.leader();
    return state.self()
        + " is not the leader"
        + (other == null ? "" : "; the leader is '" + other + "'");
  }
}
