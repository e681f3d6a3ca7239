package io.bowline.raft.testkit.workload;

import static io.bowline.raft.testkit.values.ValueText.printable;

import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.values.ValueText;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Keeps every version of the model's state, so that a reply can be checked against the state at
/// its log index. Not thread-safe.
public final class Oracle<S, C, R> {
  /// The model's state for one key, valid from the given log index until the key next changes.
  private record Version<S>(long index, S state) {}

  private final Model<S, Request<C>, R> model;
  private final Map<Object, List<Version<S>>> keys = new LinkedHashMap<>();

  /// The last reply that the model has rejected. The description of that failure follows it.
  private @Nullable R rejected;

  Oracle(Model<S, Request<C>, R> model) {
    this.model = model;
  }

  /// Returns an oracle for the model, or `null` if the model is null.
  public static <C, R> @Nullable Oracle<?, C, R> of(@Nullable Model<?, Request<C>, R> model) {
    return model == null ? null : capture(model);
  }

  private static <S, C, R> Oracle<S, C, R> capture(Model<S, Request<C>, R> model) {
    return new Oracle<>(model);
  }

  /// Applies a command to the model. Indexes must increase from call to call.
  ///
  /// @return whether the model allows the reply
  public boolean applied(long index, Request<C> command, R reply) {
    List<Version<S>> versions = keys.computeIfAbsent(model.key(command), _ -> new ArrayList<>());
    S before = versions.isEmpty() ? model.initial() : versions.getLast().state();
    S after = model.step(before, command, reply);
    if (after == null) {
      rejected = reply;
      return false;
    }
    versions.add(new Version<>(index, after));
    return true;
  }

  /// Returns whether the reply is correct for a query that read the state at the given log index.
  public boolean mayAnswer(long index, Request<C> query, R reply) {
    rejected = model.step(stateAt(model.key(query), index), query, reply) == null ? reply : null;
    return rejected == null;
  }

  /// Describes the model's state and expected reply at the index, for a failure message.
  public String describe(long index, Request<C> request) {
    S state = stateAt(model.key(request), index);
    R expected = model.expected(state, request);
    return "the model has the state "
        + printable(state)
        + (expected == null ? "" : " and answers " + printable(expected))
        + ValueText.difference(rejected, expected);
  }

  /// Returns the model's state for a key after all commands up to and including the given log
  /// index.
  S stateAt(Object key, long index) {
    List<Version<S>> versions = keys.getOrDefault(key, List.of());
    int low = 0;
    int high = versions.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (versions.get(middle).index() <= index) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low == 0 ? model.initial() : versions.get(low - 1).state();
  }
}
