package io.bowline.raft.testkit.linearizability;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Memoizes visited search states (Lowe, 2017). A search state consists of the completed operations
 * linearized so far, the model state, and the unknown-outcome operations used. Using fewer unknown
 * operations leaves more options, so a state is new only if no earlier visit used a subset of them.
 */
final class VisitedStateCache<S> {
  private static final int ENTRY_BYTES = 160; // maps, keys, lists and a small state

  /**
   * The model state and the bit set of linearized operations, without its leading all-ones words.
   */
  private record Place<S>(int skipped, List<Long> words, S state) {}

  private final Map<Place<S>, List<long[]>> spentAt = new HashMap<>();
  private final long[] done;
  private final long[] spent;
  private int full; // number of leading all-ones words in done
  private long bytes;

  VisitedStateCache(int completed, int unknown) {
    this.done = new long[(completed + 63) / 64];
    this.spent = new long[(unknown + 63) / 64];
  }

  long bytes() {
    return bytes;
  }

  void flipDone(int index) {
    done[index >> 6] ^= 1L << index;
    full = Math.min(full, index >> 6);
    while (full < done.length && done[full] == -1) {
      full++;
    }
  }

  void flipSpent(int index) {
    spent[index >> 6] ^= 1L << index;
  }

  boolean isSpent(int index) {
    return (spent[index >> 6] >> index & 1) != 0;
  }

  /** Records the current search state. Returns false if an earlier visit already covers it. */
  boolean isNew(S state) {
    int end = done.length;
    while (end > full && done[end - 1] == 0) {
      end--;
    }
    List<Long> words = new ArrayList<>(end - full);
    for (int i = full; i < end; i++) {
      words.add(done[i]);
    }
    List<long[]> tried =
        spentAt.computeIfAbsent(new Place<>(full, words, state), place -> new ArrayList<>(1));
    for (long[] before : tried) {
      if (isSubset(before, spent)) {
        return false;
      }
    }
    bytes += ENTRY_BYTES + 24L * words.size() + 8L * spent.length;
    tried.removeIf(before -> isSubset(spent, before));
    tried.add(Arrays.copyOf(spent, spent.length));
    return true;
  }

  private static boolean isSubset(long[] some, long[] all) {
    for (int i = 0; i < some.length; i++) {
      if ((some[i] & ~all[i]) != 0) {
        return false;
      }
    }
    return true;
  }
}
