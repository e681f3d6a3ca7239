package io.bowline.raft.runtime.service;

import io.bowline.raft.model.Command;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A command that the leader's own code proposes, and that every `RocksService` applies without a
/// handler. It is an ordinary typed command with a reserved name, whose request is the kind's code
/// in one byte and then the payload. Its reply is that of a tick or, from feature level 5, a
/// rejection.
///
/// A replica trusts its content, so a node refuses it from every caller, even from its own process.
/// Only a [Proposer] can append it.
public record BuiltInCommand(Kind kind, Payload payload) {
  /// The first feature level with built-in commands.
  public static final int FEATURE_LEVEL = 4;

  /// What a command does. Logs store the codes, so they must never change.
  public enum Kind {
    /// Sets the group's date (protocol.md rule 46).
    DATE_CORRECTION(1),
    /// Reports the result or the failure of one attempt of a call to another system.
    CALL_OUTCOME(2),
    /// Stores the bootstrap ID under which the state may act, from feature level 5 (protocol.md
    /// rule 47).
    ACTIVATION(3);

    private final byte code;

    Kind(int code) {
      this.code = (byte) code;
    }
  }

  /// The leadership of one term. A leader task's `Leadership` implements this interface.
  public interface Proposer {
    /// Proposes the command in this term only, without the service's admission rule. Below
    /// [#FEATURE_LEVEL], it is refused as invalid. Calls the command codec on the calling thread.
    ///
    /// @return completes on one of the node's stages, so its dependents must not block
    CompletableFuture<? extends Outcome<?>> proposeBuiltIn(BuiltInCommand command);
  }

  /// Returns the content of a built-in command, or null for any other object.
  public static @Nullable BuiltInCommand from(Object command) {
    if (!(command instanceof Command typed) || !typed.isBuiltIn()) {
      return null;
    }
    byte[] bytes = (byte[]) typed.request(typed.type());
    for (Kind kind : Kind.values()) {
      if (kind.code == bytes[0]) {
        return new BuiltInCommand(kind, Payload.of(Arrays.copyOfRange(bytes, 1, bytes.length)));
      }
    }
    throw new IllegalArgumentException("a built-in command has the unknown kind " + bytes[0]);
  }

  /// Returns the form that codecs and state machines take.
  public Command toCommand() {
    return Command.builtIn(
        ByteBuffer.allocate(1 + payload.length()).put(kind.code).put(payload.view()).array());
  }
}
