package io.bowline.raft.runtime.compare;

import io.bowline.raft.runtime.compare.HashReport.Window;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Hashes a replica's recent replies in windows of about two seconds of replicated time.
///
/// Every reply to a session command is hashed, because the session table encodes it anyway. Other
/// replies would have to be encoded only for this purpose, so they are sampled.
///
/// Invariant: the log alone decides which commands between a window's first and last index are
/// hashed. Two windows with the same indexes are therefore comparable, wherever batches ended and
/// whenever the replicas started. A replica that cannot follow the rule for one command ends its
/// window there (see [#skip]). The unfinished window is comparable too, once the group is idle.
///
/// Releases compare these hashes with each other. Changing the sampling or the hash function
/// requires a new kind of host message.
///
/// Owned by the apply stage, except for [#windows].
public final class ReplyHashes {
  /// A window covers 2^31 ns of replicated time.
  private static final int WINDOW_SHIFT = 31;

  /// Of the commands without a session, the first one in every 2^27 ns (134 ms) is hashed.
  private static final int SAMPLE_SHIFT = 27;

  private static final long NO_PERIOD = Long.MIN_VALUE;
  private static final long UNKNOWN_PERIOD = Long.MAX_VALUE;
  private static final int FIELDS = 3;

  /// Called on the apply stage.
  interface Listener {
    void onBatchApplied(boolean hasNewReplies);

    void onRestored();
  }

  /// Null while comparisons are disabled.
  private volatile @Nullable Listener listener;

  // The unfinished window, which is empty if firstIndex is 0.
  private long firstIndex;
  private long lastIndex;
  private long hash;
  private long windowPeriod;
  private boolean hasNewReplies;

  /// The sampling period of the last command without a session.
  private long samplePeriod = NO_PERIOD;

  /// The first index, last index and hash of each published window, oldest first.
  private long[] published = new long[0]; // guarded by this

  void enable(Listener observer) {
    listener = observer;
  }

  /// Returns whether to hash the reply to this command, which has no session.
  public boolean isSampled(long timeNanos) {
    long previous = samplePeriod;
    samplePeriod = timeNanos >> SAMPLE_SHIFT;
    if (previous == samplePeriod || listener == null) {
      return false;
    } else if (previous == UNKNOWN_PERIOD) {
      skip();
      return false;
    }
    return true;
  }

  /// Adds the hash of a command's reply.
  public void add(long index, long timeNanos, long replyHash) {
    long period = timeNanos >> WINDOW_SHIFT;
    if (firstIndex == 0 || period != windowPeriod) {
      publishWindow();
      firstIndex = index;
      windowPeriod = period;
      hash = 0;
    }
    lastIndex = index;
    // Each step is a bijection, so one different reply always changes the result.
    hash = Long.rotateLeft((hash + replyHash) * 0x9E3779B97F4A7C15L, 29);
    hasNewReplies = true;
  }

  /// Ends the window, because this replica lacks a hash that others may have.
  public void skip() {
    publishWindow();
    firstIndex = 0;
  }

  /// Publishes the replies of a batch.
  public void onBatchApplied() {
    boolean changed = hasNewReplies;
    hasNewReplies = false;
    if (changed) {
      publishWindow();
    }
    Listener observer = listener;
    if (observer != null) {
      observer.onBatchApplied(changed);
    }
  }

  /// Forgets all replies, because the state no longer results from them.
  public void onRestored() {
    firstIndex = 0;
    samplePeriod = UNKNOWN_PERIOD;
    synchronized (this) {
      published = new long[0];
    }
    Listener observer = listener;
    if (observer != null) {
      observer.onRestored();
    }
  }

  private synchronized void publishWindow() {
    if (firstIndex == 0 || listener == null) {
      return;
    }
    int length = published.length;
    if (length == 0 || published[length - FIELDS] != firstIndex) {
      int from = length == HashReport.MAX_WINDOWS * FIELDS ? FIELDS : 0;
      published = Arrays.copyOfRange(published, from, length + FIELDS);
    }
    int at = published.length - FIELDS;
    published[at] = firstIndex;
    published[at + 1] = lastIndex;
    published[at + 2] = hash;
  }

  /// Returns the retained windows, oldest first. The last one may still grow. Thread-safe.
  synchronized List<Window> windows() {
    List<Window> all = new ArrayList<>();
    for (int at = 0; at < published.length; at += FIELDS) {
      all.add(new Window(published[at], published[at + 1], published[at + 2]));
    }
    return all;
  }
}
