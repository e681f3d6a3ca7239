package io.bowline.raft.bootstrap;

import java.util.Arrays;
import java.util.function.IntFunction;

/// One state of [BootstrapModelChecker]: each member's stored bootstrap state, its pending disk
/// write, and the handshake replies that it may still receive.
final class BootstrapModelState {
  private static final int[] NOTHING = {};

  final int size;
  final int[] durable;
  final int[] pending;
  final boolean[] isExcluded;

  /// `[a][b]` is true if the latest handshake request of member a reaches the running process of
  /// member b, rather than one that has died.
  final boolean[][] isAlive;

  final int[][][] answers;
  int wipes;
  int restarts;

  /// Identifies the first group that became able to acknowledge writes: the number that encodes its
  /// initial membership, plus 1. It is 0 while there is no such group.
  private int servingRecord;

  private int wipedServingMembers;

  /// Creates the initial state, in which all members are fresh and disconnected.
  BootstrapModelState(int size) {
    this.size = size;
    durable = new int[size];
    pending = new int[size];
    Arrays.fill(pending, -1);
    isExcluded = new boolean[size];
    isAlive = new boolean[size][size];
    answers = new int[size][size][];
    for (int a = 0; a < size; a++) {
      Arrays.fill(answers[a], NOTHING);
    }
  }

  BootstrapModelState copy() {
    BootstrapModelState copy = new BootstrapModelState(size);
    for (int a = 0; a < size; a++) {
      copy.durable[a] = durable[a];
      copy.pending[a] = pending[a];
      copy.isExcluded[a] = isExcluded[a];
      for (int b = 0; b < size; b++) {
        copy.isAlive[a][b] = isAlive[a][b];
        copy.answers[a][b] = answers[a][b];
      }
    }
    copy.wipes = wipes;
    copy.restarts = restarts;
    copy.servingRecord = servingRecord;
    copy.wipedServingMembers = wipedServingMembers;
    return copy;
  }

  /// Connects member a to member b. Member a then sends a new handshake request to every peer
  /// (identity.md rule 5).
  void connect(int a, int b, boolean keepsStaleReplies) {
    isAlive[a][b] = true;
    if (pending[a] < 0 || keepsStaleReplies) {
      sendHellos(a, keepsStaleReplies);
    }
  }

  private void sendHellos(int a, boolean keepsStaleReplies) {
    for (int c = 0; c < size; c++) {
      if (!keepsStaleReplies) {
        answers[a][c] = NOTHING;
      }
      if (isAlive[a][c]) {
        answers[a][c] = with(answers[a][c], durable[c]);
      }
    }
  }

  /// Completes a member's pending write of its bootstrap state. The member sends new handshake
  /// requests, and reports the new state in its own replies.
  void becomeDurable(int a, boolean keepsStaleReplies) {
    durable[a] = pending[a];
    pending[a] = -1;
    sendHellos(a, keepsStaleReplies);
    addPossibleReplies(a, keepsStaleReplies);
    if (BootstrapStateEncoder.isComplete(durable[a])) {
      discardReplies(a);
      Arrays.fill(isAlive[a], false);
      isExcluded[a] = false;
    }
  }

  private void addPossibleReplies(int a, boolean keepsStaleReplies) {
    for (int b = 0; b < size; b++) {
      if (isAlive[b][a] && (pending[b] < 0 || keepsStaleReplies)) {
        answers[b][a] = with(answers[b][a], durable[a]);
      }
    }
  }

  /// Simulates the loss of a member's disk: it restarts with the same node ID and a new, empty data
  /// directory.
  void wipe(int a) {
    wipes++;
    recordWipe(a);
    durable[a] = BootstrapStateEncoder.incarnation(durable[a]) + 1;
    dropConnections(a);
  }

  /// Restarts a member, which keeps only its durable state.
  void restart(int a) {
    restarts++;
    dropConnections(a);
    if (BootstrapStateEncoder.isComplete(durable[a])) {
      discardReplies(a);
    }
  }

  private void dropConnections(int a) {
    pending[a] = -1;
    isExcluded[a] = false;
    discardReplies(a);
    Arrays.fill(isAlive[a], false);
    for (int b = 0; b < size; b++) {
      isAlive[b][a] = false;
    }
  }

  /// Discards all replies addressed to a member.
  void discardReplies(int a) {
    Arrays.fill(answers[a], NOTHING);
  }

  /// Returns whether no write is pending and every incomplete member is connected to all others.
  boolean isQuiet() {
    for (int a = 0; a < size; a++) {
      if (pending[a] >= 0) {
        return false;
      }
      for (int b = 0; b < size; b++) {
        if (a != b && !isAlive[a][b] && !BootstrapStateEncoder.isComplete(durable[a])) {
          return false;
        }
      }
    }
    return true;
  }

  // ---- data loss detection

  /// Remembers the first group in which a majority has completed bootstrap, since that group can
  /// acknowledge writes. Returns true if a second group gets that far, which would lose those
  /// writes, unless a majority of the first group lost their disks.
  boolean detectSecondServingGroup(IntFunction<int[]> directories) {
    for (int a = 0; a < size; a++) {
      if (BootstrapStateEncoder.isComplete(durable[a])
          && serves(durable[a] >> 8, directories.apply(durable[a]))) {
        int record = 1 + (durable[a] >> 8);
        if (servingRecord == 0) {
          servingRecord = record;
        } else if (servingRecord != record && 2 * Integer.bitCount(wipedServingMembers) <= size) {
          return true;
        }
      }
    }
    return false;
  }

  private boolean serves(int record, int[] named) {
    int complete = 0;
    for (int b = 0; b < size; b++) {
      if (BootstrapStateEncoder.isComplete(durable[b])
          && durable[b] >> 8 == record
          && BootstrapStateEncoder.incarnation(durable[b]) == named[b]) {
        complete++;
      }
    }
    return 2 * complete > size;
  }

  private void recordWipe(int a) {
    if (servingRecord != 0
        && BootstrapStateEncoder.isComplete(durable[a])
        && 1 + (durable[a] >> 8) == servingRecord) {
      wipedServingMembers |= 1 << a;
    }
  }

  // ---- symmetry reduction

  private static int[] with(int[] set, int encodedState) {
    int at = Arrays.binarySearch(set, encodedState);
    if (at >= 0) {
      return set;
    }
    int[] grown = Arrays.copyOf(set, set.length + 1);
    grown[set.length] = encodedState;
    Arrays.sort(grown);
    return grown;
  }

  /// Returns a key for recognising states that were already explored. All members except the first
  /// behave alike, so states that differ only by a rotation of those members get the same key,
  /// unless lists tell them apart.
  String canonicalKey(BootstrapStateEncoder encoder, boolean withService, boolean isSymmetric) {
    String best = keyFor(0, order(0), encoder, withService);
    for (int rotation = 1; isSymmetric && rotation < size - 1; rotation++) {
      String name = keyFor(rotation, order(rotation), encoder, withService);
      best = name.compareTo(best) < 0 ? name : best;
    }
    return best;
  }

  private int[] order(int rotation) {
    int[] order = new int[size];
    for (int i = 1; i < size; i++) {
      order[i] = 1 + (i - 1 + rotation) % (size - 1);
    }
    return order;
  }

  private String keyFor(
      int rotation, int[] order, BootstrapStateEncoder encoder, boolean withService) {
    StringBuilder name = new StringBuilder().append((char) (wipes << 4 | restarts));
    if (withService) {
      name.append(
          (char)
              (servingRecord == 0
                  ? 0
                  : 1 + rotated((servingRecord - 1) << 8 | 16, rotation, order, encoder)));
      for (int a : order) {
        name.append((char) (wipedServingMembers >> a & 1));
      }
    }
    for (int a : order) {
      name.append((char) rotated(durable[a], rotation, order, encoder));
      name.append((char) (pending[a] < 0 ? 0 : 1 + rotated(pending[a], rotation, order, encoder)));
      int flags = isExcluded[a] ? 1 : 0;
      for (int b : order) {
        flags = flags << 1 | (isAlive[a][b] ? 1 : 0);
      }
      name.append((char) flags);
      for (int b : order) {
        if (a != b) {
          append(name, answers[a][b], rotation, order, encoder);
        }
      }
    }
    return name.toString();
  }

  private static void append(
      StringBuilder name, int[] set, int rotation, int[] order, BootstrapStateEncoder encoder) {
    int[] rotated = new int[set.length];
    for (int i = 0; i < set.length; i++) {
      rotated[i] = rotated(set[i], rotation, order, encoder);
    }
    Arrays.sort(rotated);
    name.append((char) set.length);
    for (int each : rotated) {
      name.append((char) each);
    }
  }

  private static int rotated(
      int encodedState, int rotation, int[] order, BootstrapStateEncoder encoder) {
    return BootstrapStateEncoder.isFresh(encodedState)
        ? encodedState
        : encoder.rotated(encodedState, rotation, order);
  }
}
