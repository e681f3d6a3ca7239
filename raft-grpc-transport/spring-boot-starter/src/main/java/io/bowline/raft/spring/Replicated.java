package io.bowline.raft.spring;

import io.bowline.raft.StateMachine;
import io.bowline.raft.model.Codec;
import java.util.Objects;

/**
 * The one bean that a service declares: its state machine, and how commands and replies become
 * bytes. The machine belongs to the node from then on; ask it through the node or the client.
 *
 * @param machine empty, unless it is durable by itself
 * @param commands the codec of commands and queries
 * @param replies the codec of replies
 * @param <C> a command or query
 * @param <R> a reply
 */
public record Replicated<C, R>(StateMachine<C, R> machine, Codec<C> commands, Codec<R> replies) {
  /** None may be null. */
  public Replicated {
    Objects.requireNonNull(machine, "machine");
    Objects.requireNonNull(commands, "commands");
    Objects.requireNonNull(replies, "replies");
  }
}
