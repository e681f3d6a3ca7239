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
 * The part that all recipes share: commands and replies are lines of text, and the whole state is
 * one object, which a snapshot holds as JSON.
 *
 * @param <S> the state; its collections are sorted, so that all replicas walk them in one order
 */
abstract class TextMachine<S> implements StateMachine<String, String>, Snapshottable {
  private static final Gson JSON = new Gson();

  private final Class<S> type;
  S state;

  TextMachine(Class<S> type, S empty) {
    this.type = type;
    this.state = empty;
  }

  /** Changes the state; {@code nowMillis} is the replicated time, the same on all replicas. */
  abstract String execute(Words command, long nowMillis) throws Words.Unfit;

  /** Changes nothing. */
  abstract String answer(Words query) throws Words.Unfit;

  /** A bad command gets a reply: an exception would halt every replica at its index. */
  @Override
  public final void apply(CommittedBatch<String, String> batch) {
    while (batch.next()) {
      batch.reply(execute(batch.command(), batch.timeNanos() / 1_000_000));
    }
  }

  final String execute(String command, long nowMillis) {
    try {
      return execute(Words.of(command), nowMillis);
    } catch (Words.Unfit e) {
      return "invalid: " + e.getMessage();
    }
  }

  @Override
  public final String query(String query) {
    try {
      return answer(Words.of(query));
    } catch (Words.Unfit e) {
      return "invalid: " + e.getMessage();
    }
  }

  /** Nothing is applied while this copies: a state of many megabytes needs a persistent map. */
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
