package io.bowline.raft.model;

import java.util.List;
import java.util.Optional;

/// Autopilot's view of one group on one host, at most about a second old. Only the leader plans
/// membership changes, so ask it for the next step. The texts are for people, and may change.
///
/// @param voters the hosts that should vote according to this host's list, sorted by ID
/// @param paused whether an operator has paused autopilot
/// @param alwaysBootstraps whether empty hosts may form a group without a command, which is unsafe
///   in production
/// @param nextStep what autopilot is doing or will do next; empty if there is nothing to do
/// @param blockedBy why that step cannot start yet; empty if nothing blocks it
public record AutopilotStatus(
    List<NodeId> voters,
    boolean paused,
    boolean alwaysBootstraps,
    Optional<String> nextStep,
    Optional<String> blockedBy) {
  /// Copies the list.
  public AutopilotStatus {
    voters = List.copyOf(voters);
  }
}
