package io.bowline.raft.micrometer;

import java.util.Map;

/// The help text of each metric. A test checks that docs/operations/metrics.md matches.
final class MetricDescriptions {
  static final Map<String, String> BY_NAME =
      Map.ofEntries(
          Map.entry(
              "bowline.founding.complete", "1 if this node has completed bootstrap, otherwise 0"),
          Map.entry("bowline.serving", "1 if the node is healthy, otherwise 0"),
          Map.entry(
              "bowline.halted", "1 if the node has halted or has failed to open, otherwise 0"),
          Map.entry("bowline.failing.work", "Kinds of background work whose latest attempt failed"),
          Map.entry(
              "bowline.autopilot.actions.total", "Steps that autopilot has finished, by action"),
          Map.entry(
              "bowline.autopilot.blocked", "1 if autopilot's next step cannot start, otherwise 0"),
          Map.entry(
              "bowline.archive.timestamp.seconds",
              "Unix time up to which the archive can restore the group, as last reported to this node"),
          Map.entry("bowline.leader.known", "1 if the node knows a leader, otherwise 0"),
          Map.entry("bowline.leading", "1 if the node is the leader, otherwise 0"),
          Map.entry("bowline.term", "Current term"),
          Map.entry("bowline.elections.total", "Terms in which this node learned of a leader"),
          Map.entry("bowline.members", "Current members, including learners; 0 on a removed node"),
          Map.entry("bowline.commit.index", "Highest index known to be committed"),
          Map.entry("bowline.apply.index", "Highest index applied to the state machine"),
          Map.entry("bowline.apply.commands.total", "Commands applied to the state machine"),
          Map.entry(
              "bowline.commands.succeeded.total",
              "A RocksService's commands whose handler returned, by command; includes replays"),
          Map.entry(
              "bowline.commands.rejected.total",
              "Commands whose handler threw a Rejection, by command"),
          Map.entry(
              "bowline.commands.failed.total",
              "Commands whose handler threw another exception or exceeded a limit, by command"),
          Map.entry("bowline.apply.seconds", "Time to apply one batch"),
          Map.entry(
              "bowline.replication.seconds",
              "Time from append to commit on the leader, sampled once per round trip"),
          Map.entry("bowline.log.fsync.seconds", "Time to write and fsync one group commit"),
          Map.entry("bowline.log.written.bytes", "Bytes submitted to the log"),
          Map.entry(
              "bowline.scrub.passes.total",
              "Completed passes of the scrubber over the host's files"),
          Map.entry("bowline.scrub.verified.bytes", "Bytes that the scrubber found intact"),
          Map.entry(
              "bowline.diverged.peers",
              "Members whose replies or state differ from this replica's"),
          Map.entry("bowline.scrub.corrupt.files", "Corrupt files that are not yet repaired"),
          Map.entry(
              "bowline.scrub.repairs.total", "Corrupt files that were rewritten or discarded"),
          Map.entry(
              "bowline.scrub.read.errors.total", "Times that the scrubber could not read a file"),
          Map.entry(
              "bowline.replication.losses.total",
              "Times that this leader found a follower without entries that it had acknowledged"),
          Map.entry("bowline.log.bytes", "Size of the log on disk"),
          Map.entry("bowline.log.cache.bytes", "Size of the recent entries cached in memory"),
          Map.entry("bowline.proposals.appended.total", "Proposals appended to the log"),
          Map.entry("bowline.proposals.refused.total", "Proposals refused by the Raft stage"),
          Map.entry("bowline.reads.total", "Accepted reads, by mode"),
          Map.entry("bowline.refusals.total", "Refused requests, by reason"),
          Map.entry(
              "bowline.waiting.proposals",
              "Accepted proposals that are not yet applied and answered"),
          Map.entry("bowline.waiting.reads", "Accepted reads that are not yet answered"),
          Map.entry("bowline.watches", "Topics that watchers wait on, counted once per client"),
          Map.entry("bowline.waiting.bytes", "Size of pending proposals and reads"),
          Map.entry(
              "bowline.messages.dropped.total",
              "Peer messages dropped because a queue was full; peers resend them"),
          Map.entry("bowline.sessions.open", "Open sessions at the applied index"),
          Map.entry(
              "bowline.sessions.hash",
              "52-bit hash of all sessions; equal on nodes with the same applied index"),
          Map.entry(
              "bowline.sessions.verdicts.total",
              "Committed commands skipped by session checks, by verdict"),
          Map.entry(
              "bowline.snapshot.index", "Last index in the newest usable snapshot on this node"),
          Map.entry("bowline.database.bytes", "Size of the database's table files"),
          Map.entry(
              "bowline.database.cache.bytes",
              "Memory in use in the database's cache, which other databases may share"),
          Map.entry(
              "bowline.database.pending.merge.bytes",
              "Bytes that the database still has to compact"),
          Map.entry(
              "bowline.database.handler.exceptions",
              "Handlers that threw, exceeded a read or write limit, or wrote a value that would read back changed, since the database was opened"),
          Map.entry(
              "bowline.database.undeclared.tables",
              "Undeclared tables that the service has used since the database was opened"),
          Map.entry(
              "bowline.database.calls.pending",
              "Calls to other systems whose result is not yet applied"),
          Map.entry(
              "bowline.database.calls.oldest.seconds",
              "Age of the oldest pending call in replicated time, or 0"),
          Map.entry(
              "bowline.database.losses",
              "Times that the database was lost or healed since the replica started"),
          Map.entry(
              "bowline.database.loss.timestamp",
              "Unix time in seconds of the latest loss or healing, or 0"),
          Map.entry("bowline.database.stalled", "1 while the database delays or stops writes"),
          Map.entry("bowline.snapshot.bytes", "Size of the newest usable snapshot on this node"),
          Map.entry("bowline.snapshot.seconds", "Time to write and verify one snapshot"),
          Map.entry("bowline.peer.lag.entries", "Entries that the peer has not acknowledged"),
          Map.entry(
              "bowline.peer.lag.bytes",
              "Estimated size of the entries that the peer has not acknowledged"),
          Map.entry(
              "bowline.peer.inflight.bytes",
              "Size of the entries sent to the peer and not yet acknowledged"),
          Map.entry(
              "bowline.peer.joining",
              "1 while a reachable learner catches up for the first time; otherwise 0 or absent"),
          Map.entry(
              "bowline.peer.state",
              "Replication state: 1 probing or unreachable, 2 replicating, 3 sending a snapshot"));

  private MetricDescriptions() {}

  static String of(String name) {
    return BY_NAME.getOrDefault(name, name);
  }
}
