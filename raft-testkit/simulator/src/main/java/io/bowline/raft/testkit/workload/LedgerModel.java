package io.bowline.raft.testkit.workload;

import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.linearizability.Operation;
import io.bowline.raft.testkit.service.Request;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The sequential model of the [Ledger], partitioned by account.
public final class LedgerModel
    implements Model<LedgerModel.State, Request<LedgerOp>, LedgerAnswer> {
  /// The state of one account.
  ///
  /// @param count the number of commands applied to it
  record State(LedgerAnswer answer, int count) {}

  private static final State EMPTY = new State(LedgerAnswer.EMPTY, 0);

  private final @Nullable LedgerOrderReconstructor chains;

  public LedgerModel() {
    this(null);
  }

  private LedgerModel(@Nullable LedgerOrderReconstructor chains) {
    this.chains = chains;
  }

  @Override
  public Object key(Request<LedgerOp> input) {
    return input.value().account();
  }

  @Override
  public State initial() {
    return EMPTY;
  }

  @Override
  public boolean isRead(Request<LedgerOp> input) {
    return input.query();
  }

  @Override
  public @Nullable State step(State state, Request<LedgerOp> input, @Nullable LedgerAnswer output) {
    State after =
        input.query() ? state : new State(state.answer().after(input.value()), state.count() + 1);
    return output == null || output.equals(after.answer()) ? after : null;
  }

  /// Returns a model that knows the order in which this history's commands were applied, which
  /// speeds up the search. The order is recovered from the running hash of commands that each reply
  /// contains.
  @Override
  public LedgerModel informed(List<Operation<Request<LedgerOp>, LedgerAnswer>> history) {
    return new LedgerModel(new LedgerOrderReconstructor(history));
  }

  /// Returns a filter that accepts only states consistent with the command order that the hashes in
  /// the replies reveal. States after the last observed command are all accepted. If the replies
  /// imply conflicting orders, no state is.
  @Override
  public Predicate<State> reachable(List<LedgerAnswer> outputs) {
    if (chains == null) {
      return _ -> true;
    }
    Set<Long> seen = new LinkedHashSet<>();
    outputs.forEach(output -> seen.add(output.chain()));
    List<Long> way = chains.pathThrough(seen);
    if (way == null) {
      return _ -> false;
    }
    return state -> state.count() >= way.size() || way.get(state.count()) == state.answer().chain();
  }
}
