package io.bowline.raft;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.runtime.state.Applier;
import java.util.List;
import java.util.Objects;

/// The [CommittedBatch] that the application's state machine receives. It wraps the runtime's
/// cursor over committed log entries, and decodes a command only when the state machine asks for
/// it.
final class DecodingCommittedBatch<C, R> implements CommittedBatch<C, R> {
  private final Applier.Commands cursor;
  private final Codec<C> commands;

  DecodingCommittedBatch(Applier.Commands cursor, Codec<C> commands) {
    this.cursor = cursor;
    this.commands = commands;
  }

  @Override
  public boolean next() {
    return cursor.next();
  }

  @Override
  public long index() {
    return cursor.index();
  }

  @Override
  public long term() {
    return cursor.term();
  }

  @Override
  public long timeNanos() {
    return cursor.timeNanos();
  }

  @Override
  public int featureLevel() {
    return cursor.featureLevel();
  }

  @Override
  public int applicationLevel() {
    return cursor.applicationLevel();
  }

  @Override
  public C command() {
    cursor.setDecoding(true);
    C command = commands.decode(cursor.command());
    cursor.setDecoding(false);
    if (command instanceof Command typed) {
      cursor.setCommandType(typed.type());
    }
    return command;
  }

  @Override
  public void reply(R reply) {
    if (reply == null) {
      throw new IllegalStateException(
          "the state machine replied null to the command at index "
              + index()
              + ". Replies must not be null");
    }
    cursor.reply(reply);
  }

  @Override
  public void endEarly() {
    cursor.endEarly();
  }

  @Override
  public void signal(String key) {
    // Check here, so that a replica without watches fails like one that has them.
    cursor.signal(Objects.requireNonNull(key, "the key of a signal is null"));
  }

  @Override
  public List<StateRecord> records() {
    return cursor.records();
  }
}
