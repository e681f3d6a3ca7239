package io.bowline.raft.testkit.linearizability;

import java.util.ArrayList;
import java.util.List;

/// Records client operations for a linearizability check. Record each invocation before sending the
/// request, and each return after receiving the reply. The order of recording defines the history,
/// so no clock is needed. Thread-safe.
///
/// @param <I> the request type
/// @param <O> the reply type
public final class HistoryRecorder<I, O> {
  /// A handle for recording the outcome of a pending operation.
  public final class Asked {
    private final int index;

    private Asked(int index) {
      this.index = index;
    }

    /// Records the reply.
    ///
    /// @throws IllegalStateException if a reply was already recorded
    public void returned(O output) {
      answer(index, output);
    }

    /// Omits the operation from the history. Call this only if it is certain never to take effect.
    public void hadNoEffect() {
      leaveOut(index);
    }
  }

  private final List<Operation<I, O>> operations = new ArrayList<>();
  private final List<Boolean> included = new ArrayList<>();
  private long position;

  /// Creates an empty recorder.
  public HistoryRecorder() {}

  /// Records an invocation. Its outcome stays unknown until it is reported through the returned
  /// handle.
  ///
  /// @param client identifies the caller in reports
  public synchronized Asked invoked(int client, I input) {
    operations.add(Operation.unknown(client, input, ++position));
    included.add(true);
    return new Asked(operations.size() - 1);
  }

  private synchronized void answer(int index, O output) {
    Operation<I, O> asked = operations.get(index);
    Operation<I, O> done =
        Operation.completed(asked.client(), asked.input(), output, asked.invoked(), ++position);
    if (asked.isKnown()) {
      throw new IllegalStateException(
          "the same operation was answered twice: " + asked + " and " + done);
    }
    operations.set(index, done);
  }

  private synchronized void leaveOut(int index) {
    included.set(index, false);
  }

  /// Returns a copy of the history so far. Operations without a reply have an unknown outcome.
  public synchronized List<Operation<I, O>> history() {
    List<Operation<I, O>> history = new ArrayList<>();
    for (int i = 0; i < operations.size(); i++) {
      if (included.get(i)) {
        history.add(operations.get(i));
      }
    }
    return history;
  }
}
