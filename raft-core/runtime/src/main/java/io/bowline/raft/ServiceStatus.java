package io.bowline.raft;

import io.bowline.raft.model.AutopilotStatus;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Refusal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// A node's health and request statistics.
///
/// @param trouble why the node is not serving (docs/operations/health.md); empty while it is
///   healthy
/// @param sessions the number of open sessions as of the last applied entry
/// @param refused the requests refused since the node started, by reason
/// @param timedCommits the number of append-to-commit latency samples; a leader takes one per
///   replication round trip
/// @param commitTime the sum of those samples; compare two statuses to get the mean for the
///   interval between them
/// @param applicationLevel the highest application level that this process supports
/// @param config this node's configuration
/// @param divergedFrom the members that are known to differ from this replica, each with a
///   description of the difference (docs/operations/diverged.md)
/// @param failures the background work whose latest attempt failed, oldest first; the node may
///   serve nevertheless (docs/operations/health.md)
/// @param autopilot what autopilot will do next; empty if it does not manage this replica
/// @param versionDifferences the members that support another application level and whose replies
///   differed from this replica's, each with a description (docs/operations/diverged.md)
/// @param troubleCode the stable code of `trouble`, such as `no_leader`; empty while the node is
///   healthy. Later releases may add codes
/// @param databaseLosses how often the database was lost or healed since this replica started
///   (docs/operations/damaged-database.md)
/// @param sinceDatabaseLoss the time since the latest of those events; empty if there was none
public record ServiceStatus(
    Optional<String> trouble,
    int sessions,
    List<Refused> refused,
    long timedCommits,
    Duration commitTime,
    int applicationLevel,
    RaftConfig config,
    Map<NodeId, String> divergedFrom,
    List<Failure> failures,
    Optional<AutopilotStatus> autopilot,
    Map<NodeId, String> versionDifferences,
    Optional<String> troubleCode,
    int databaseLosses,
    Optional<Duration> sinceDatabaseLoss) {
  /// The requests that were refused for one reason.
  ///
  /// @param reason the `reason` tag of the metric `bowline.refusals.total`, such as `not_leader`
  /// @param count the number since the node started
  /// @param last the most recent refusal
  public record Refused(String reason, long count, Refusal last) {}

  /// Background work that has failed and has not succeeded since.
  ///
  /// @param work the kind of work, such as `snapshot`, followed by a space and its subject if it
  ///   has one; later releases may add kinds
  /// @param duration the time since the first failed attempt
  /// @param attempts the number of failed attempts; at least 1
  /// @param lastError the latest error, cut after 1,000 characters; it may contain any text from
  ///   your exceptions, so escape it for display
  public record Failure(String work, Duration duration, long attempts, String lastError) {}
}
