package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.testkit.service.QueryWorkload;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The input of one replay outside the simulator: commands for a new state machine, and possibly a
/// read after the last of them. Immutable.
public record CommandList(List<Entry> entries, @Nullable Read<?, ?> read) {
  /// An encoded command, with all that a state machine learns about it from its batch.
  public record Entry(long index, long term, long timeNanos, int level, ByteBuffer command) {}

  /// A typed query whose workload has expected replies.
  ///
  /// @param lateNanos the time of a read for the [LateReadCheck], or 0 for a read at the time of
  ///   the last command
  public record Read<Q, A>(QueryWorkload<Q, A> query, Q request, long lateNanos) {
    public Read<Q, A> at(long nanos) {
      return new Read<>(query, request, nanos);
    }

    /// Returns the reply that the test expects in this state of the model.
    public A expectedIn(Object state) {
      return Objects.requireNonNull(query.expected()).apply(state, request);
    }
  }

  public CommandList {
    entries = List.copyOf(entries);
  }

  public int size() {
    return entries.size();
  }

  public CommandList withEntries(List<Entry> others) {
    return new CommandList(others, read);
  }
}
