package io.bowline.raft;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.runtime.apply.Applier;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The embedder's state machine and codecs, as the runtime asks for them. */
record StateMachineAdapter<C, R>(
    StateMachine<C, R> stateMachine, Codec<C> commands, Codec<R> replies) implements Applier {
  @Override
  public void apply(Commands cursor) throws Exception {
    stateMachine.apply(new DecodingCommittedBatch<>(cursor, commands));
  }

  @Override
  @SuppressWarnings("unchecked") // CommittedBatch.reply takes nothing but an R
  public byte[] encodeReply(Object reply) {
    return require(replies.encode((R) reply), "encoded a reply to null");
  }

  @Override
  public @Nullable Snapshots snapshots() {
    return stateMachine instanceof Snapshottable machine ? new Source(machine) : null;
  }

  @Override
  public @Nullable Durable durable() {
    if (!(stateMachine instanceof DurableState machine)) {
      return null;
    }
    return new Durable() {
      @Override
      public List<StateRecord> stored() throws Exception {
        List<StateRecord> stored = machine.stored();
        if (stored == null) {
          throw new IllegalStateException("stored returned null: return a list");
        }
        return stored;
      }

      @Override
      public void store(List<StateRecord> changes) throws Exception {
        machine.store(changes);
      }
    };
  }

  /** The machine's snapshots, which are foreign code, too. */
  private record Source(Snapshottable machine) implements Snapshots {
    @Override
    public Captured capture() throws Exception {
      StateSnapshot taken = machine.snapshot();
      if (taken == null) {
        throw new IllegalStateException("snapshot returned null: return the state");
      }
      return new Captured() {
        @Override
        public void writeTo(OutputStream out) throws Exception {
          taken.writeTo(out);
        }

        @Override
        public void close() throws IOException {
          taken.close();
        }
      };
    }

    @Override
    public void restore(InputStream state) throws Exception {
      machine.restore(state);
    }
  }

  byte[] encodeCommand(C command) {
    return require(commands.encode(command), "encoded a command to null");
  }

  /**
   * Tries a command's bytes before they are proposed: what no replica could decode would halt every
   * one of them, for ever. The value is thrown away; replicas apply what they decode from the log.
   *
   * @return why it cannot be proposed; null if it can
   */
  @Nullable Refusal undecodable(Payload command) {
    boolean interrupted = Thread.currentThread().isInterrupted();
    try {
      if (commands.decode(command.view()) != null) {
        return null;
      }
      return new Refusal.Invalid("the codec decodes the command to null");
    } catch (Throwable e) {
      requireBearable(e);
      return new Refusal.Invalid("the codec does not decode the command: " + e);
    } finally {
      UserCodeGuard.clean(interrupted); // what the codec leaves on the caller's thread
    }
  }

  /** Why a command was not proposed. */
  static Refusal encodeThrew(Throwable thrown) {
    requireBearable(thrown);
    return new Refusal.Invalid("the codec threw on encode: " + thrown);
  }

  /** Why a read was not answered: what a query throws is that read's affair alone. */
  static Refusal queryThrew(Throwable thrown) {
    requireBearable(thrown);
    return new Refusal.Invalid("the query threw " + thrown);
  }

  private static void requireBearable(Throwable thrown) {
    if (thrown instanceof Error error && UserCodeGuard.isFatal(error)) {
      throw error;
    }
  }

  R decodeReply(Payload encoded) {
    return replies.decode(encoded.view());
  }

  R query(C query) throws Exception {
    R answer = stateMachine.query(query);
    if (answer == null) {
      throw new IllegalStateException("query returned null: answer something");
    }
    return answer;
  }

  /** A codec is foreign code: what it returns is checked, whatever its signature says. */
  private static byte[] require(byte[] bytes, String what) {
    if (bytes == null) {
      throw new IllegalArgumentException("the codec " + what);
    }
    return bytes;
  }
}
