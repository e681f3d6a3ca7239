package io.bowline.raft.runtime.apply;

import io.bowline.raft.model.StateRecord;
import java.io.Closeable;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A state machine as the runtime sees it; the public face adapts the embedder's to it. */
public interface Applier {
  /**
   * Applies all commands, in order, and replies to each. An exception halts the node: every replica
   * meets the same one at the same index.
   */
  void apply(Commands commands) throws Exception;

  /** The committed commands that must have an effect, one after the other. One thread. */
  interface Commands {
    /**
     * Moves to the next command.
     *
     * @return false after the last one
     * @throws IllegalStateException if the command before got no reply
     */
    boolean next();

    /** This command's index. */
    long index();

    /** This command's replicated time, ns: the same on every replica, never falling. */
    long timeNanos();

    /** The group's, behind the last entry that this cursor has passed. */
    int applicationLevel();

    /** This command's bytes, read-only. */
    ByteBuffer command();

    /** From here to the end of the command its codec is to blame. */
    void decoding(boolean now);

    /** The reply to this command: exactly one each. */
    void reply(Object reply);

    /** What a {@link Durable} machine stores with the effects of all these commands. */
    List<StateRecord> records();
  }

  /** Its state as a whole; null if it cannot give that, so that its log never ends. */
  default @Nullable Snapshots snapshots() {
    return null;
  }

  /** The records that it keeps for us; null if its state does not outlive the process. */
  default @Nullable Durable durable() {
    return null;
  }

  /** A state machine with a durable state of its own. */
  interface Durable {
    /** All that is stored. */
    List<StateRecord> stored() throws Exception;

    /** Stores these durably, in a transaction of their own. */
    void store(List<StateRecord> changes) throws Exception;
  }

  /** Takes the whole state out of a machine and puts it back. */
  interface Snapshots {
    /** The state as it is now; called between two batches. */
    Captured capture() throws Exception;

    /** Replaces all state; nothing is applied or queried meanwhile. */
    void restore(InputStream state) throws Exception;
  }

  /** The state at one index. */
  interface Captured extends Closeable {
    /** Writes all of it, beside apply. */
    void writeTo(OutputStream out) throws Exception;
  }

  /** The bytes of a reply, for a session's table and for clients. */
  byte[] encodeReply(Object reply);
}
