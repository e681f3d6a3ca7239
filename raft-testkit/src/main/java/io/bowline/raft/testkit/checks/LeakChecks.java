package io.bowline.raft.testkit.checks;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the memory of a process when everything has come to rest. A list, map, queue or buffer
 * that has no line here may hold a few for each peer, and nothing for each call that ever was.
 *
 * @param peers how many other nodes there are
 * @param groups that it serves
 * @param clients how many connections of clients it may have
 * @param files of its log, and pieces of 64 KiB of them
 * @param terms that its log knows
 * @param tailBytes of frames that it keeps in memory, and the largest message beside them
 * @param allAnswer whether no peer is cut off: what was sent to such a one waits for ever
 */
public record LeakChecks(
    int peers, int groups, int clients, long files, long terms, long tailBytes, boolean allAnswer) {
  private static final int FEW = 24;
  private static final int FOR_EACH_PEER = 8;
  private static final long FEW_BYTES = 64 << 10;

  /** What is written together grows this one, and it is one for each log. */
  private static final long STAGING_BYTES = 1 << 20;

  /** A chunk of a snapshot whose transfer has stood for less than a minute. */
  private static final long CHUNK_BYTES = 256 << 10;

  private static final Set<String> CHUNKS =
      Set.of("SnapshotReceiver$Arriving.chunk", "SnapshotReader.chunk");

  /** Batches in memory; around each of them lies the message that has brought it. */
  private static final String FRAMES = "TailCache.ring";

  private static final int MESSAGE_BYTES = 128;

  private static final String BY_ID = "SessionTable.sessions";
  private static final String BY_KEY = "SessionTable.byKey";

  /** Replicated state, which is held against a model of its own. */
  private static final Set<String> SESSIONS =
      Set.of("SessionState", "SessionState.ring", "ReplySizeTracker.sessions", BY_ID, BY_KEY);

  /** What the files of the log have brought with them. */
  private static final Set<String> FILES =
      Set.of(
          "SparseLogIndex.segment",
          "SegmentFileCache$Open",
          "SegmentFileCache.open",
          "Segment",
          "SealedSegments.kept");

  /** The beginnings of the names of what is kept once for each connection of a client. */
  private static final List<String> OF_A_CONNECTION =
      List.of("MembershipPublisher", "Greetings", "ReplyBuffer");

  /** They count what has ever happened, or what is armed, and nothing that waits. */
  private static final Set<String> TOTALS =
      Set.of(
          "AdmissionControl.dropped",
          "CallbackExecutor.begun",
          "ClientLoop.signals",
          "CompletionDispatcher.completed",
          "CompletionDispatcher.signals",
          "GuardedEnvironment$Timer.ended",
          "GuardedEnvironment.timers");

  /** Plain numbers that count what waits. */
  public static final List<String> WAITING =
      List.of("UnackedBatches.bytes", "ReadQueue.count", "TailCache.undurableBytes");

  /** What should have been given back; {@code null} if all was. */
  public @Nullable String leak(HeapWalker held) {
    for (Map.Entry<String, Long> of : held.elements().entrySet()) {
      if (of.getValue() > elements(of.getKey())) {
        return text(of, " elements", elements(of.getKey()));
      }
    }
    for (Map.Entry<String, Long> of : held.bytes().entrySet()) {
      long allowed = bytes(of.getKey());
      if (of.getKey().equals(FRAMES)) {
        allowed += MESSAGE_BYTES * held.elements().getOrDefault(FRAMES, 0L);
      }
      if (of.getValue() > allowed) {
        return text(of, " bytes", allowed);
      }
    }
    for (Map.Entry<String, Long> of : held.counters().entrySet()) {
      if (of.getValue() != 0 && !isTotal(of.getKey())) {
        return text(of, " that wait", 0);
      }
    }
    for (String counter : WAITING) {
      boolean isOfPeers = counter.equals("UnackedBatches.bytes");
      if (held.numbers().getOrDefault(counter, 0L) != 0 && (allAnswer || !isOfPeers)) {
        return counter + " says " + held.numbers().get(counter) + ", and nothing waits";
      }
    }
    long sessions = held.elements().getOrDefault(BY_ID, 0L);
    long keys = held.elements().getOrDefault(BY_KEY, 0L);
    return sessions == keys ? null : sessions + " sessions are open for " + keys + " clients";
  }

  private static boolean isTotal(String counter) {
    return counter.startsWith("ClientCounters.") || TOTALS.contains(counter);
  }

  private static String text(Map.Entry<String, Long> of, String what, long allowed) {
    return of.getKey() + " has " + of.getValue() + what + ", and " + allowed + " have a reason";
  }

  private long elements(String name) {
    if (SESSIONS.contains(name) || name.equals(FRAMES)) {
      return Long.MAX_VALUE;
    }
    long usual = FEW + (long) FOR_EACH_PEER * peers * groups;
    return usual
        + (FILES.contains(name) ? files : 0)
        + (OF_A_CONNECTION.stream().anyMatch(name::startsWith) ? (long) clients * groups : 0)
        + (name.equals("TermAndMembershipIndex.runs") ? terms : 0);
  }

  private long bytes(String name) {
    if (name.equals(FRAMES)) {
      return groups * tailBytes;
    } else if (name.equals("BlockWriter.staging")) {
      return groups * STAGING_BYTES;
    } else if (CHUNKS.contains(name)) {
      return (long) Math.max(1, peers) * groups * CHUNK_BYTES;
    }
    return SESSIONS.contains(name) ? Long.MAX_VALUE : groups * FEW_BYTES;
  }
}
