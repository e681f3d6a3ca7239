package io.bowline.raft.testkit.checks;

import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.simulation.Spent;
import org.jspecify.annotations.Nullable;

/**
 * The most that one node may cost while nobody asks for anything, in messages, turns and calls to
 * the disk: a heartbeat and its answer keep a group together, and a peer that takes no entries is
 * asked again.
 *
 * @param nanos for how long it was looked at
 * @param peers how many other nodes there are
 * @param broken so many of them may hear their leader and take nothing
 * @param largest bytes of one message with entries
 * @param groups that it serves
 * @param heartbeatNanos its own, at which it would lead
 * @param electionTimeoutNanos its own, at which it would follow
 */
public record IdleCostLimits(
    long nanos,
    int peers,
    int broken,
    long largest,
    int groups,
    long heartbeatNanos,
    long electionTimeoutNanos) {
  /** A heartbeat has 57 bytes and its answer 41, and the names of groups are of any length. */
  private static final int SMALL = 128;

  /** A window that does not move for so many heartbeats is lost, and its first batch goes again. */
  private static final int PATIENCE = 3;

  /** One that is replaced as a whole: of it, and of its directory. */
  private static final int FORCES_OF_A_FILE = 2;

  private static final int WORDS = 20;

  /** The next one has twice the time, up to so many heartbeats. */
  private static final int LONGEST_PATIENCE = 24;

  /** Of a node with those settings in a group that is whole. */
  public static IdleCostLimits of(
      long nanos, int peers, int groups, ConfiguredNodeLimits settings) {
    return new IdleCostLimits(
        nanos, peers, 0, 0, groups, settings.heartbeatNanos(), settings.electionTimeoutNanos());
  }

  /** The same with so many peers that stay broken: they are connected and probed, too. */
  public IdleCostLimits with(int peersBroken, long largestMessage) {
    return new IdleCostLimits(
        nanos, peers, peersBroken, largestMessage, groups, heartbeatNanos, electionTimeoutNanos);
  }

  /** In that time, begun and ended in the middle of one. */
  private long heartbeats() {
    return groups * (nanos / heartbeatNanos + 2);
  }

  /** Batches that go again to a peer that takes none. */
  private long repeats() {
    long batches = 2;
    long patience = PATIENCE * heartbeatNanos;
    for (long at = patience; at < nanos; at += patience) {
      batches++;
      patience = Math.min(2 * patience, LONGEST_PATIENCE * heartbeatNanos);
    }
    return batches * broken * groups;
  }

  /**
   * A follower sleeps for an election timeout, less the time since it has heard its leader. Once in
   * ten seconds it looks at its snapshots, if it had one under way.
   */
  private long looks() {
    return groups * (2 * nanos / electionTimeoutNanos + 4);
  }

  /** Each connection may be made anew once: two by each side, four words and its making. */
  private long words() {
    return (long) WORDS * (peers + broken) * groups;
  }

  /** What it has spent and had no reason for; {@code null} if there is nothing. */
  public @Nullable String excess(Spent spent) {
    return excess(spent, false);
  }

  /** The same of one that may be known to lead, though it reaches nobody. */
  public @Nullable String excess(Spent spent, boolean leads) {
    boolean mayLead = leads || spent.asked() > 0 || peers == 0;
    long wakeUps = looks() + (mayLead ? heartbeats() : 0) + greetings(spent);
    String found = above("messages of its own", spent.asked(), (peers + broken) * heartbeats());
    long late = (long) peers * groups; // it was asked just before it was looked at
    found = found != null ? found : above("answers", spent.answered(), spent.received() + late);
    found = found != null ? found : above("bytes", spent.bytes(), mostBytes(spent));
    found = found != null ? found : above("words of handshakes", spent.words(), words());
    found = found != null ? found : above("wake-ups", spent.wakeUps(), wakeUps);
    // a stage that hears something has a turn, and may hand on to one other stage
    long heard = spent.received() + spent.words();
    long causes = 2 * (heard + spent.wakeUps() + spent.readBacks()) + groups * 4L;
    found = found != null ? found : above("turns", spent.turns(), causes);
    found = found != null ? found : above("forces", spent.forces(), starts(spent));
    return found != null ? found : above("read-backs", spent.readBacks(), repeats());
  }

  /** For each of its two connections to a peer that is made anew, it looks after its hello. */
  private long greetings(Spent spent) {
    return spent.words() == 0 ? 0 : 2L * (peers + broken) * groups;
  }

  /** Whoever is met over a new connection may have started since: that is remembered durably. */
  private long starts(Spent spent) {
    return spent.words() == 0 ? 0 : (long) FORCES_OF_A_FILE * (peers + broken) * groups;
  }

  private long mostBytes(Spent spent) {
    return SMALL * (spent.asked() + spent.answered()) + largest * repeats();
  }

  private static @Nullable String above(String what, long spent, long allowed) {
    return spent <= allowed ? null : spent + " " + what + ", and " + allowed + " have a reason";
  }
}
