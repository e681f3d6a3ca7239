package io.bowline.raft.testkit.linearizability;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Memoizes visited search states (Lowe, 2017). A search state consists of the completed operations
/// linearized so far, the model state, and the unknown-outcome operations used. Using fewer unknown
/// operations leaves more options, so a state is new only if no earlier visit used a subset of
/// them.
final class VisitedStateCache<S> {
  // Estimated heap cost of one cache entry: its map entry, key, lists and a small model state.
  private static final int ENTRY_BYTES = 160;

  /// Identifies a search position by the model's state and a bit set of the operations ordered so
  /// far. To save memory, `words` omits the first `skipped` 64-bit words, in which every bit is
  /// set.
  private record CacheKey<S>(int skipped, List<Long> words, S state) {}

  private final Map<CacheKey<S>, List<long[]>> visited = new HashMap<>();
  private final long[] done;
  private final long[] usedUnknown;
  // The number of leading words of the bit set "done" that are all ones; cache keys omit them.
  private int fullWords;
  private long bytes;

  VisitedStateCache(int completed, int unknown) {
    this.done = new long[Math.ceilDiv(completed, 64)];
    this.usedUnknown = new long[Math.ceilDiv(unknown, 64)];
  }

  long bytes() {
    return bytes;
  }

  void flipDone(int index) {
    done[index >> 6] ^= 1L << index;
    fullWords = Math.min(fullWords, index >> 6);
    while (fullWords < done.length && done[fullWords] == -1) {
      fullWords++;
    }
  }

  void flipUnknown(int index) {
    usedUnknown[index >> 6] ^= 1L << index;
  }

  boolean isUnknownUsed(int index) {
    return (usedUnknown[index >> 6] >> index & 1) != 0;
  }

  /// Records the search's current position. Returns false if the search has been here before with
  /// at least the same options left, so that continuing would be pointless.
  boolean addIfNew(S state) {
    int end = done.length;
    while (end > fullWords && done[end - 1] == 0) {
      end--;
    }
    List<Long> words = new ArrayList<>(end - fullWords);
    for (int i = fullWords; i < end; i++) {
      words.add(done[i]);
    }
    List<long[]> tried =
        visited.computeIfAbsent(new CacheKey<>(fullWords, words, state), _ -> new ArrayList<>(1));
    for (long[] before : tried) {
      if (isSubset(before, usedUnknown)) {
        return false;
      }
    }
    bytes += ENTRY_BYTES + 24L * words.size() + 8L * usedUnknown.length;
    tried.removeIf(before -> isSubset(usedUnknown, before));
    tried.add(Arrays.copyOf(usedUnknown, usedUnknown.length));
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
