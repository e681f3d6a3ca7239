package io.bowline.raft.spring;

import io.bowline.raft.StateMachine;
import io.bowline.raft.model.Codec;
import java.util.Objects;

/// The state machine and its codecs, which an application declares as a bean to enable the starter.
/// The node then owns the state machine; access it only through the node or the client. A service
/// with typed commands declares its `RocksService` as the bean instead.
///
/// @param machine the state machine, which must be empty unless it persists its own state
/// @param commands the codec for commands and queries
/// @param replies the codec for replies
/// @param <C> the command and query type
/// @param <R> the reply type
public record Replicated<C, R>(StateMachine<C, R> machine, Codec<C> commands, Codec<R> replies) {
  /// Throws [NullPointerException] if a component is null.
  public Replicated {
    Objects.requireNonNull(machine, "machine");
    Objects.requireNonNull(commands, "commands");
    Objects.requireNonNull(replies, "replies");
  }
}
