package io.bowline.raft.micrometer;

import java.util.Map;

/**
 * One line for each figure, which a scrape shows as its help; a test holds
 * docs/operations/metrics.md to them.
 */
final class MetricDescriptions {
  static final Map<String, String> BY_NAME =
      Map.ofEntries(
          Map.entry("bowline.founding.complete", "1 if the founding is complete here, else 0"),
          Map.entry("bowline.serving", "1 while the node serves its group, else 0"),
          Map.entry("bowline.leader.known", "1 while the node knows a leader, else 0"),
          Map.entry("bowline.leading", "1 on the leader, 0 on all others"),
          Map.entry("bowline.term", "The node's term"),
          Map.entry(
              "bowline.elections.total", "Terms in which this node has come to know a leader"),
          Map.entry("bowline.members", "Members by the membership in force, learners too"),
          Map.entry("bowline.commit.index", "The last entry that is known to be committed"),
          Map.entry("bowline.apply.index", "The last entry that is in the state machine"),
          Map.entry("bowline.apply.commands.total", "Commands that had an effect"),
          Map.entry("bowline.apply.seconds", "One batch in the state machine"),
          Map.entry(
              "bowline.replication.seconds",
              "On the leader, from an append until it is committed; one batch of each round trip"),
          Map.entry("bowline.log.fsync.seconds", "One group commit: write and fsync"),
          Map.entry("bowline.log.written.bytes", "Frames handed to the log"),
          Map.entry("bowline.log.bytes", "What the log takes on the disk"),
          Map.entry("bowline.log.cache.bytes", "The newest frames of the log in memory"),
          Map.entry("bowline.proposals.appended.total", "Proposals that got an index"),
          Map.entry(
              "bowline.proposals.refused.total",
              "Proposals that reached the raft stage and got none"),
          Map.entry("bowline.reads.total", "Reads that were taken on, by mode"),
          Map.entry("bowline.refusals.total", "Refusals that callers were given, by reason"),
          Map.entry("bowline.waiting.proposals", "Taken on, and not applied here or not told"),
          Map.entry("bowline.waiting.reads", "Taken on, and not answered"),
          Map.entry("bowline.waiting.bytes", "What waiting proposals and reads hold"),
          Map.entry(
              "bowline.messages.dropped.total",
              "Messages of peers that found no room here; they come again"),
          Map.entry("bowline.sessions.open", "Sessions that live, at the applied index"),
          Map.entry(
              "bowline.sessions.hash",
              "52 bits of a hash of all sessions; equal on nodes with the same applied index"),
          Map.entry(
              "bowline.sessions.verdicts.total",
              "Committed commands that their session kept from an effect, by verdict"),
          Map.entry(
              "bowline.snapshot.index",
              "The last entry of the newest snapshot that was taken here"),
          Map.entry(
              "bowline.snapshot.bytes",
              "The size of the newest snapshot that was taken here, or found at the start"),
          Map.entry("bowline.snapshot.seconds", "One snapshot, written and read back"),
          Map.entry(
              "bowline.peer.lag.entries",
              "Entries of the leader's log that the peer has not acknowledged"),
          Map.entry(
              "bowline.peer.lag.bytes", "What those entries take in the leader's log, roughly"),
          Map.entry("bowline.peer.inflight.bytes", "Entries sent to the peer and not answered"),
          Map.entry(
              "bowline.peer.state",
              "1 probe (also where it cannot be reached), 2 replicate, 3 snapshot"));

  private MetricDescriptions() {}

  static String of(String name) {
    return BY_NAME.getOrDefault(name, name);
  }
}
