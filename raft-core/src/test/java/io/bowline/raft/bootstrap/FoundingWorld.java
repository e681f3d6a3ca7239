package io.bowline.raft.bootstrap;

import java.util.Arrays;
import java.util.function.IntFunction;

/**
 * One state of {@link FoundingExploration}: each member's durable state and pending write, and the
 * replies that may still arrive for its latest hellos.
 */
final class FoundingWorld {
  private static final int[] NOTHING = {};

  final int size;
  final int[] says;
  final int[] pending;
  final boolean[] staysOut;

  /**
   * {@code [a][b]} is true if the latest hello of member a reaches the current process of member b.
   */
  final boolean[][] isAlive;

  final int[][][] answers;
  int wipes;
  int restarts;

  /**
   * One plus the number of the first record under which entries were acknowledged, or 0 if none
   * were.
   */
  private int served;

  private int servedGone;

  /** Creates the initial state, in which all members are fresh and disconnected. */
  FoundingWorld(int size) {
    this.size = size;
    says = new int[size];
    pending = new int[size];
    Arrays.fill(pending, -1);
    staysOut = new boolean[size];
    isAlive = new boolean[size][size];
    answers = new int[size][size][];
    for (int a = 0; a < size; a++) {
      Arrays.fill(answers[a], NOTHING);
    }
  }

  FoundingWorld copy() {
    FoundingWorld copy = new FoundingWorld(size);
    for (int a = 0; a < size; a++) {
      copy.says[a] = says[a];
      copy.pending[a] = pending[a];
      copy.staysOut[a] = staysOut[a];
      for (int b = 0; b < size; b++) {
        copy.isAlive[a][b] = isAlive[a][b];
        copy.answers[a][b] = answers[a][b];
      }
    }
    copy.wipes = wipes;
    copy.restarts = restarts;
    copy.served = served;
    copy.servedGone = servedGone;
    return copy;
  }

  /** Connects a to b, after which a sends a new hello to every peer (identity 5). */
  void connect(int a, int b, boolean keepsOld) {
    isAlive[a][b] = true;
    if (pending[a] < 0 || keepsOld) {
      greetAll(a, keepsOld);
    }
  }

  private void greetAll(int a, boolean keepsOld) {
    for (int c = 0; c < size; c++) {
      if (!keepsOld) {
        answers[a][c] = NOTHING;
      }
      if (isAlive[a][c]) {
        answers[a][c] = with(answers[a][c], says[c]);
      }
    }
  }

  /**
   * Completes a member's write. The member sends new hellos, and its replies now carry the new
   * state.
   */
  void becomeDurable(int a, boolean keepsOld) {
    says[a] = pending[a];
    pending[a] = -1;
    greetAll(a, keepsOld);
    tell(a, keepsOld);
    if (Sayings.isComplete(says[a])) {
      forget(a);
      Arrays.fill(isAlive[a], false);
      staysOut[a] = false;
    }
  }

  private void tell(int a, boolean keepsOld) {
    for (int b = 0; b < size; b++) {
      if (isAlive[b][a] && (pending[b] < 0 || keepsOld)) {
        answers[b][a] = with(answers[b][a], says[a]);
      }
    }
  }

  /** Replaces a member with a fresh incarnation of the same node ID. */
  void wipe(int a) {
    wipes++;
    noteGone(a);
    says[a] = Sayings.directory(says[a]) + 1;
    dropConnections(a);
  }

  /** Restarts a member, which keeps only its durable state. */
  void restart(int a) {
    restarts++;
    dropConnections(a);
    if (Sayings.isComplete(says[a])) {
      forget(a);
    }
  }

  private void dropConnections(int a) {
    pending[a] = -1;
    staysOut[a] = false;
    forget(a);
    Arrays.fill(isAlive[a], false);
    for (int b = 0; b < size; b++) {
      isAlive[b][a] = false;
    }
  }

  /** Discards all replies addressed to a member. */
  void forget(int a) {
    Arrays.fill(answers[a], NOTHING);
  }

  /** Returns whether no write is pending and every incomplete member is connected to all others. */
  boolean isQuiet() {
    for (int a = 0; a < size; a++) {
      if (pending[a] >= 0) {
        return false;
      }
      for (int b = 0; b < size; b++) {
        if (a != b && !isAlive[a][b] && !Sayings.isComplete(says[a])) {
          return false;
        }
      }
    }
    return true;
  }

  // ---- data loss detection

  /**
   * Records the first group with a complete majority, which can acknowledge writes. Returns true if
   * a second group reaches that point although no majority of the first was wiped.
   */
  boolean noteService(IntFunction<int[]> directories) {
    for (int a = 0; a < size; a++) {
      if (Sayings.isComplete(says[a]) && serves(says[a] >> 8, directories.apply(says[a]))) {
        int record = 1 + (says[a] >> 8);
        if (served == 0) {
          served = record;
        } else if (served != record && 2 * Integer.bitCount(servedGone) <= size) {
          return true;
        }
      }
    }
    return false;
  }

  private boolean serves(int record, int[] named) {
    int complete = 0;
    for (int b = 0; b < size; b++) {
      if (Sayings.isComplete(says[b])
          && says[b] >> 8 == record
          && Sayings.directory(says[b]) == named[b]) {
        complete++;
      }
    }
    return 2 * complete > size;
  }

  private void noteGone(int a) {
    if (served != 0 && Sayings.isComplete(says[a]) && 1 + (says[a] >> 8) == served) {
      servedGone |= 1 << a;
    }
  }

  // ---- symmetry reduction

  private static int[] with(int[] set, int saying) {
    int at = Arrays.binarySearch(set, saying);
    if (at >= 0) {
      return set;
    }
    int[] grown = Arrays.copyOf(set, set.length + 1);
    grown[set.length] = saying;
    Arrays.sort(grown);
    return grown;
  }

  /**
   * Returns a key shared by all states that differ only in a rotation of the members after the
   * first.
   */
  String name(Sayings sayings, boolean withService) {
    String best = named(0, order(0), sayings, withService);
    for (int turn = 1; turn < size - 1; turn++) {
      String name = named(turn, order(turn), sayings, withService);
      best = name.compareTo(best) < 0 ? name : best;
    }
    return best;
  }

  private int[] order(int turn) {
    int[] order = new int[size];
    for (int i = 1; i < size; i++) {
      order[i] = 1 + (i - 1 + turn) % (size - 1);
    }
    return order;
  }

  private String named(int turn, int[] order, Sayings sayings, boolean withService) {
    StringBuilder name = new StringBuilder().append((char) (wipes << 4 | restarts));
    if (withService) {
      name.append(
          (char) (served == 0 ? 0 : 1 + moved((served - 1) << 8 | 16, turn, order, sayings)));
      for (int a : order) {
        name.append((char) (servedGone >> a & 1));
      }
    }
    for (int a : order) {
      name.append((char) moved(says[a], turn, order, sayings));
      name.append((char) (pending[a] < 0 ? 0 : 1 + moved(pending[a], turn, order, sayings)));
      int flags = staysOut[a] ? 1 : 0;
      for (int b : order) {
        flags = flags << 1 | (isAlive[a][b] ? 1 : 0);
      }
      name.append((char) flags);
      for (int b : order) {
        if (a != b) {
          append(name, answers[a][b], turn, order, sayings);
        }
      }
    }
    return name.toString();
  }

  private static void append(
      StringBuilder name, int[] set, int turn, int[] order, Sayings sayings) {
    int[] moved = new int[set.length];
    for (int i = 0; i < set.length; i++) {
      moved[i] = moved(set[i], turn, order, sayings);
    }
    Arrays.sort(moved);
    name.append((char) set.length);
    for (int each : moved) {
      name.append((char) each);
    }
  }

  private static int moved(int saying, int turn, int[] order, Sayings sayings) {
    return Sayings.isFresh(saying) ? saying : sayings.moved(saying, turn, order);
  }
}
