package io.bowline.raft.testkit;

import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.service.ClientCall;
import io.bowline.raft.testkit.service.Replica;
import java.util.List;

/// The final state of a run: clients have stopped, all calls have completed, and every healed node
/// has applied all committed entries.
///
/// @param calls the calls of all clients, in invocation order
/// @param replicas the state machines of the healed nodes
/// @param faults the injected faults
/// @param <C> the command and query type
/// @param <R> the reply type
public record RunEnd<C, R>(
    List<ClientCall<C, R>> calls, List<Replica<C, R>> replicas, FaultSchedule faults) {
  /// Copies the lists.
  public RunEnd {
    calls = List.copyOf(calls);
    replicas = List.copyOf(replicas);
  }

  /// Runs a query directly on each replica, bypassing Raft, and returns the replies.
  public List<R> answers(C query) {
    return replicas.stream().map(replica -> answer(replica, query)).toList();
  }

  private static <C, R> R answer(Replica<C, R> replica, C query) {
    try {
      return replica.query(query);
    } catch (Exception e) {
      throw new IllegalStateException(
          "at the end of the run, a replica failed to answer " + query, e);
    }
  }

  /// Returns the commands that their clients saw succeed.
  public List<C> acknowledged() {
    return commands(ClientCall.Ending.ACKNOWLEDGED);
  }

  /// Returns the commands that were rejected and are known not to have taken effect.
  public List<C> refused() {
    return commands(ClientCall.Ending.REFUSED);
  }

  /// Returns the commands whose outcome is unknown to their clients.
  public List<C> unknown() {
    return commands(ClientCall.Ending.UNKNOWN);
  }

  private List<C> commands(ClientCall.Ending ending) {
    return calls.stream()
        .filter(call -> call.ending() == ending && !call.request().query())
        .map(call -> call.request().value())
        .toList();
  }
}
