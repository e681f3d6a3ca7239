package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.Message;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.util.ArrayDeque;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Each message has a reason that the wire shows: an answer was asked for, a heartbeat is due or a
 * read waits for a round, entries are new to their peer or were refused or lost. Who sends more
 * than that serves as well, and costs its peers and its network too much.
 */
public final class WireCosts implements SimulatedNetwork.Observer {
  /** The messages from one leader to one peer in one replication. */
  private static final class Stream {
    private long term;
    private int replication;

    /** The last index that was sent, and when. */
    private long sent;

    private long sentAt = NEVER;

    /** The same before the newest message, which the transport may refuse. */
    private long sentBefore;

    private long sentBeforeAt = NEVER;

    /** The last index of each message on its way, oldest first. */
    private final ArrayDeque<Long> window = new ArrayDeque<>();

    /** When a message of the window was last answered as a whole, or the first one was sent. */
    private long movedAt;

    /** The same for who has not heard that last answer yet. */
    private long movedBefore;

    /** The same, whatever was sent behind that answer: to the leader the window was not empty. */
    private long movedBeforeAnswer;

    /** When it has last asked whether its window has arrived. */
    private long doubtedAt = NEVER;

    /** When an answer was last misheard: the wire shows a move that the leader has not seen. */
    private long misheardAt = NEVER;

    /** The transport has not taken its last message: the next one is a probe. */
    private boolean wasRefused;

    /** When an answer has last matched. */
    private long matchedAt = NEVER;

    /** The highest index that one has matched. */
    private long matched = -1;

    /** It does not know where its peer stands. */
    private boolean probing;

    /** Answers that may still cause a probe each. */
    private int answers;

    /** So often it may go back because of refusals. */
    private int returns;

    /** So often in a row its window was lost, with no answer and no failed send between. */
    private int losses;
  }

  /** No clock is so much too fast. */
  private static final double FASTEST = 1.06;

  /** A window that does not move for so many heartbeats is lost. */
  private static final int PATIENCE = 3;

  /** So late an answer may still wait for its turn, behind what is sent meanwhile. */
  private static final long UNHEARD_NANOS = 50_000_000L;

  private static final long NEVER = Long.MIN_VALUE / 2;

  private final Simulation simulation;
  private final NodeBounds[] settings;
  private final @Nullable Stream[][] streams;

  /** Requests that came to one node from another and were not answered. */
  private final long[][] owed;

  /** When a leader has last sent a heartbeat to a peer, and how many came too early since. */
  private final long[][] beatAt;

  private final int[][] early;

  /** In which term a node has last sent heartbeats. */
  private final long[] beatTerm;

  public WireCosts(Simulation simulation, NodeBounds[] settings) {
    this.simulation = simulation;
    this.settings = settings;
    int nodes = settings.length;
    this.streams = new Stream[nodes][nodes];
    this.owed = new long[nodes][nodes];
    this.beatAt = new long[nodes][nodes];
    this.early = new int[nodes][nodes];
    this.beatTerm = new long[nodes];
    for (long[] ofLeader : beatAt) {
      Arrays.fill(ofLeader, NEVER);
    }
  }

  private long heartbeats(int slot, int some) {
    return (long) (some * settings[slot].heartbeatNanos() / FASTEST);
  }

  private SimulationFailure fail(String check, int from, int to, String what) {
    return simulation.failure(check, Names.id(from) + " " + what + " to " + Names.id(to));
  }

  private static boolean isRequest(Message message) {
    return message instanceof Message.AppendEntries
        || message instanceof Message.Heartbeat
        || message instanceof Message.SnapshotChunk
        || message instanceof Message.Release
        || message instanceof Message.ReadIndex
        || message instanceof Message.PreVote
        || message instanceof Message.RequestVote;
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (message instanceof Message.AppendEntries append) {
      sent(from, to, append);
    } else if (message instanceof Message.SnapshotChunk chunk) {
      if (!isLate(streams[from][to], chunk.term(), chunk.replication())) {
        begins(from, to, chunk.term(), chunk.replication());
      }
    } else if (message instanceof Message.Heartbeat) {
      beats(from, to, message.term());
    } else if (!isRequest(message)
        && !(message instanceof Message.StateLostReply) // beside the answer to a heartbeat
        && !(message instanceof Message.TimeoutNow) // a leader's last word
        && --owed[from][to] < 0) {
      throw fail("ANSWERED_ONCE", from, to, "was not asked for " + message);
    }
  }

  @Override
  public void received(int from, int to, boolean fromTheDead, Message message) {
    if (isRequest(message)) {
      // a snapshot's last part is answered when it is here, and when all of them are installed
      owed[to][from] += message instanceof Message.SnapshotChunk ? 2 : 1;
    } else if (message instanceof Message.HeartbeatReply) {
      for (int peer = 0; peer < settings.length; peer++) {
        early[to][peer] = 0;
      }
    } else if (message instanceof Message.AppendReply reply) {
      answered(streams[to][from], reply, heartbeats(to, PATIENCE));
    }
  }

  /** A round that is not due serves a read, and the next one waits until this one is confirmed. */
  private void beats(int from, int to, long term) {
    long now = simulation.now();
    if (term != beatTerm[from]) { // whoever is elected speaks at once
      beatTerm[from] = term;
      Arrays.fill(beatAt[from], NEVER);
      Arrays.fill(early[from], 0);
    }
    boolean isDue = now - beatAt[from][to] >= heartbeats(from, 1);
    if (!isDue && ++early[from][to] > 1) {
      throw fail("HEARTBEAT_DUE", from, to, "sends heartbeats faster than anybody answers");
    }
    beatAt[from][to] = now;
  }

  // Entries.

  private void answered(@Nullable Stream stream, Message.AppendReply reply, long patience) {
    if (stream == null
        || reply.term() != stream.term
        || reply.replication() != stream.replication) {
      return;
    }
    stream.answers++;
    stream.losses = 0;
    if (!reply.matched()) {
      stream.returns += 2; // at once, and when what it sends then is answered
      return;
    }
    // An overdue answer may wait for its turn while the leader probes anew, with more entries.
    boolean isOverdue = simulation.now() - stream.sentAt >= patience;
    if (stream.probing && (reply.matchIndex() < stream.sent || isOverdue)) {
      stream.returns++; // a snapshot's answer, or news of a disk that has room again
    }
    stream.probing = false;
    stream.matchedAt = simulation.now();
    int before = stream.window.size();
    stream.window.removeIf(last -> last <= reply.matchIndex());
    if (stream.window.size() < before && reply.matchIndex() > stream.matched) {
      if (simulation.now() - stream.movedAt > UNHEARD_NANOS) {
        stream.movedBefore = stream.movedAt;
        stream.movedBeforeAnswer = stream.movedAt;
      }
      stream.movedAt = simulation.now();
    }
    stream.matched = Math.max(stream.matched, reply.matchIndex());
  }

  private void sent(int from, int to, Message.AppendEntries append) {
    if (isLate(streams[from][to], append.term(), append.replication())) {
      return;
    }
    boolean isNew = begins(from, to, append.term(), append.replication());
    Stream stream = streams[from][to];
    if (!isNew && isDoubt(stream, append)) {
      doubts(from, to, stream, append);
      return;
    }
    if (!isNew) {
      requireGrowingPause(from, to, stream, append);
      requireReason(from, to, stream, append);
    }
    long now = simulation.now();
    if (stream.window.isEmpty()) {
      stream.movedAt = now;
      stream.movedBefore = now;
    }
    EntryBatch entries = append.entries();
    stream.wasRefused = false;
    stream.sentBefore = stream.sent;
    stream.sentBeforeAt = stream.sentAt;
    stream.sent = entries.isEmpty() ? append.prev().index() : entries.lastIndex();
    stream.sentAt = now;
    stream.window.add(stream.sent);
  }

  /** Whether it asks if the window has arrived: nothing, behind all that was sent. */
  private static boolean isDoubt(Stream stream, Message.AppendEntries append) {
    return !stream.wasRefused
        && append.entries().isEmpty()
        && append.prev().index() == stream.sent
        && !stream.probing
        && !stream.window.isEmpty();
  }

  private void doubts(int from, int to, Stream stream, Message.AppendEntries append) {
    long now = simulation.now();
    long before =
        now - stream.matchedAt <= UNHEARD_NANOS ? stream.movedBeforeAnswer : stream.movedBefore;
    long movedAt = now - stream.movedAt <= UNHEARD_NANOS ? before : stream.movedAt;
    // Until it hears a later answer, the leader's window holds what a misheard one has matched.
    long answeredAt = Math.min(stream.movedAt, stream.matchedAt);
    boolean sawTheMove =
        stream.misheardAt == NEVER || stream.misheardAt < answeredAt - UNHEARD_NANOS;
    if (now - Math.max(sawTheMove ? movedAt : NEVER, stream.doubtedAt)
        < heartbeats(from, PATIENCE - 1)) {
      throw fail("SENT_ONCE", from, to, "asks for a window that has not stalled: " + append);
    }
    stream.doubtedAt = now;
    simulation.marks().hit(ReplicationMark.WINDOW_DOUBTED);
  }

  /** Whether its content was read for so long that there is a new replication meanwhile. */
  private static boolean isLate(@Nullable Stream newest, long term, int replication) {
    return newest != null && newest.term == term && newest.replication > replication;
  }

  /** Whether it is the first message of a replication, which knows nothing of its peer. */
  private boolean begins(int from, int to, long term, int replication) {
    Stream before = streams[from][to];
    if (before != null && before.term == term && before.replication == replication) {
      return false;
    }
    Stream begun = new Stream();
    begun.term = term;
    begun.replication = replication;
    begun.probing = true;
    streams[from][to] = begun;
    return true;
  }

  /** Who sends knows that it was not taken: it is not on its way. */
  @Override
  public void refused(int from, int to, Message message) {
    Stream stream = streams[from][to];
    if (message instanceof Message.AppendEntries append
        && stream != null
        && !isLate(stream, append.term(), append.replication())) {
      stream.wasRefused = true;
      if (stream.doubtedAt == simulation.now()) {
        return; // that was no part of the window
      }
      stream.window.removeLast();
      stream.losses = 0;
      stream.sent = stream.sentBefore;
      stream.sentAt = stream.sentBeforeAt;
    }
  }

  /** An answer may have said less. */
  @Override
  public void misheard(int from, int to) {
    Stream stream = streams[to][from];
    if (stream != null) {
      stream.returns += 2;
      stream.misheardAt = simulation.now();
    }
  }

  /** durability D-e: a peer that takes nothing is sent the same entries more and more seldom. */
  private void requireGrowingPause(int from, int to, Stream stream, Message.AppendEntries append) {
    long pause = simulation.now() - stream.sentAt;
    boolean isRepeated = !append.entries().isEmpty() && append.prev().index() < stream.sent;
    stream.losses = isRepeated && pause >= heartbeats(from, PATIENCE) ? stream.losses + 1 : 0;
    if (stream.losses >= 3 && pause < heartbeats(from, 2 * PATIENCE)) {
      throw fail("PAUSES_GROW", from, to, "repeats as soon as the first time: " + append);
    }
  }

  private void requireReason(int from, int to, Stream stream, Message.AppendEntries append) {
    long now = simulation.now();
    boolean mayHaveFailed = now - stream.sentAt >= heartbeats(from, 1);
    if (stream.probing && !mayHaveFailed) {
      if (stream.answers == 0) {
        throw fail("ONE_PROBE", from, to, "probes again before anybody has answered: " + append);
      }
      stream.answers--;
    }
    if (append.prev().index() < stream.sent) {
      boolean isNews = now - stream.movedAt <= UNHEARD_NANOS;
      long movedAt = isNews ? stream.movedBefore : stream.movedAt;
      boolean isLost = mayHaveFailed || now - movedAt >= heartbeats(from, PATIENCE);
      if (!isLost && stream.returns == 0) {
        throw fail("SENT_ONCE", from, to, "sends again what is on its way: " + append);
      }
      stream.returns += isLost ? 1 : -1; // once more when that is answered
      // what was cut before that answer is sent behind it
      stream.probing = now - stream.matchedAt > UNHEARD_NANOS && stream.matchedAt < stream.sentAt;
      stream.window.clear(); // it counts as lost
    }
  }
}
