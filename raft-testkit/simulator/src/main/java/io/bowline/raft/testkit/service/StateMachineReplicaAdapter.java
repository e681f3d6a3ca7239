package io.bowline.raft.testkit.service;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import io.bowline.raft.TimedStateMachine;
import io.bowline.raft.testkit.proxy.StateMachineProxy;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Adds the hooks of a [Replica] to a user's state machine.
final class StateMachineReplicaAdapter<C, R, M extends StateMachine<C, R>>
    implements Replica<C, R> {
  private final M machine;
  private final ToLongFunction<? super M> hash;
  private final Consumer<? super M> invariant;
  private final @Nullable UnaryOperator<M> recovery;

  private StateMachineReplicaAdapter(
      M machine,
      ToLongFunction<? super M> hash,
      Consumer<? super M> invariant,
      @Nullable UnaryOperator<M> recovery) {
    this.machine = machine;
    this.hash = hash;
    this.invariant = invariant;
    this.recovery = recovery;
  }

  static <C, R, M extends StateMachine<C, R>> Replica<C, R> wrap(
      M machine,
      ToLongFunction<? super M> hash,
      Consumer<? super M> invariant,
      @Nullable UnaryOperator<M> recovery) {
    Replica<C, R> hooks = new StateMachineReplicaAdapter<>(machine, hash, invariant, recovery);
    return StateMachineProxy.of(hooks, machine);
  }

  @Override
  public void apply(CommittedBatch<C, R> batch) throws Exception {
    machine.apply(batch);
  }

  @Override
  public R query(C query) throws Exception {
    return machine.query(query);
  }

  @Override
  public @Nullable TimedStateMachine<C, R> asTimedStateMachine() {
    StateMachine<C, R> plain = machine;
    return plain instanceof TimedStateMachine<C, R> timed ? timed : null;
  }

  @Override
  public long stateHash() {
    return hash.applyAsLong(machine);
  }

  @Override
  public StateMachine<?, ?> machine() {
    return machine;
  }

  @Override
  public void checkInvariant() {
    invariant.accept(machine);
  }

  @Override
  public @Nullable Replica<C, R> recoverAfterCrash() {
    return recovery == null ? null : Replica.of(recovery.apply(machine), hash, invariant, recovery);
  }
}
