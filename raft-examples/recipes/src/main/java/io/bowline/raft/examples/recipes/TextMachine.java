package io.bowline.raft.examples.recipes;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import io.bowline.raft.CommittedBatch;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import java.io.InputStream;
import java.io.InputStreamReader;

/**
 * Base class of the recipes. Commands and replies are lines of text, and snapshots store the state
 * object as JSON.
 *
 * @param <S> the state; its collections must be sorted so that all replicas iterate in the same
 *     order
 */
abstract class TextMachine<S> implements StateMachine<String, String>, Snapshottable {
  private static final Gson JSON = new Gson();

  private final Class<S> type;
  S state;

  TextMachine(Class<S> type, S empty) {
    this.type = type;
    this.state = empty;
  }

  /**
   * Applies a command to the state and returns the reply. {@code nowMillis} is the command's
   * timestamp from the log, which is the same on all replicas.
   */
  abstract String execute(TextRequest command, long nowMillis)
      throws TextRequest.InvalidRequestException;

  /** Answers a query. Must not modify the state. */
  abstract String answer(TextRequest query) throws TextRequest.InvalidRequestException;

  /**
   * Applies each command in the batch. An invalid command gets an error reply, because throwing an
   * exception here would halt every replica.
   */
  @Override
  public final void apply(CommittedBatch<String, String> batch) {
    while (batch.next()) {
      batch.reply(execute(batch.command(), batch.timeNanos() / 1_000_000));
    }
  }

  final String execute(String command, long nowMillis) {
    try {
      return execute(TextRequest.of(command), nowMillis);
    } catch (TextRequest.InvalidRequestException e) {
      return "invalid: " + e.getMessage();
    }
  }

  @Override
  public final String query(String query) {
    try {
      return answer(TextRequest.of(query));
    } catch (TextRequest.InvalidRequestException e) {
      return "invalid: " + e.getMessage();
    }
  }

  /**
   * Takes a snapshot by copying the whole state; no command is applied meanwhile. For a large
   * state, use a persistent (immutable) map, which needs no copy.
   */
  @Override
  public StateSnapshot snapshot() {
    byte[] copy = json().getBytes(UTF_8);
    return out -> out.write(copy);
  }

  @Override
  public void restore(InputStream snapshot) {
    state = JSON.fromJson(new InputStreamReader(snapshot, UTF_8), type);
  }

  final String json() {
    return JSON.toJson(state);
  }
}
