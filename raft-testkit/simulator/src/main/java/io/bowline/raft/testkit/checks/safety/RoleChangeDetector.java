package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.engine.Simulation;

/// Infers each node's role from its messages and reports changes to the run's observer.
final class RoleChangeDetector {
  private final Simulation simulation;
  private final String[] roles;
  private final long[] terms;

  RoleChangeDetector(Simulation simulation, int nodes) {
    this.simulation = simulation;
    this.roles = new String[nodes];
    this.terms = new long[nodes];
  }

  void started(int slot, long term) {
    roles[slot] = "";
    terms[slot] = 0;
    updateRole(slot, "FOLLOWER", term);
  }

  void updateRole(int slot, String role, long term) {
    if (term > terms[slot] || (term == terms[slot] && !role.equals(roles[slot]))) {
      roles[slot] = role;
      terms[slot] = term;
      simulation.observer().role(simulation.now(), slot, role, term);
    }
  }

  /// Infers the sender's term and role from a message, where possible.
  void sent(int from, Message message) {
    if (message instanceof Message.RequestVote) {
      updateRole(from, "CANDIDATE", message.term());
    } else if (message instanceof Message.AppendReply
        || message instanceof Message.HeartbeatReply
        || (message instanceof Message.VoteReply reply && reply.granted())) {
      updateRole(from, "FOLLOWER", message.term());
    } else if (message instanceof Message.VoteReply && message.term() > terms[from]) {
      updateRole(from, "FOLLOWER", message.term());
    }
  }
}
