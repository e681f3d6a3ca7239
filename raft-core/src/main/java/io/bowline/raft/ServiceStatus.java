package io.bowline.raft;

import io.bowline.raft.model.Refusal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * How a node serves its callers.
 *
 * @param trouble why it does not serve (docs/operations/health.md); empty while it does
 * @param sessions that are open, as far as the log is applied here
 * @param refused calls since its start, for each reason that was given
 * @param timedCommits how many batches were timed from their append to their commit, whenever it
 *     has led: one in each round trip
 * @param commitTime the sum of these times; two pictures give the mean between them
 * @param applicationLevel the highest one that this process knows
 * @param config this node's own settings
 */
public record ServiceStatus(
    Optional<String> trouble,
    int sessions,
    List<Refused> refused,
    long timedCommits,
    Duration commitTime,
    int applicationLevel,
    RaftConfig config) {
  /**
   * The calls that were refused for one reason.
   *
   * @param reason as the metric {@code bowline.refusals.total} has it, such as {@code not_leader}
   * @param count since the node's start
   * @param last the newest of them
   */
  public record Refused(String reason, long count, Refusal last) {}
}
