package io.bowline.raft.examples.recipes;

import com.fasterxml.jackson.core.type.TypeReference;
import io.bowline.raft.CommittedBatch;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.TimedStateMachine;
import io.bowline.raft.TimerMap;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.QueryType;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;

/** Tracks live workers. A command is a worker's name, and renews it for two seconds. */
class Presence
    implements TimedStateMachine<String, Long>, QueryableStateMachine<String, Long>, Snapshottable {
  /** Counts the live workers with a name prefix. A watch waits until there are none. */
  static final QueryType<String, Long> LIVE =
      QueryType.of("live", Codec.utf8(), Codec.int64())
          .waitingOn(prefix -> prefix, (prefix, count) -> count == 0);

  static final JacksonCodec<TimerMap<String>> STATE =
      JacksonCodec.of(new TypeReference<TimerMap<String>>() {}).withStrictSnapshots();

  TimerMap<String> workers = new TimerMap<>();

  @Override
  public void apply(CommittedBatch<String, Long> batch) {
    while (batch.next()) {
      workers.removeDue(batch.timeNanos()).forEach(batch::signal);
      if (!batch.command().equals(tick())) {
        workers.schedule(batch.command(), batch.timeNanos(), Duration.ofSeconds(2));
      }
      batch.reply((long) workers.size());
    }
  }

  @Override
  public OptionalLong nextDeadline() {
    return workers.nextDeadline();
  }

  @Override
  public String tick() {
    return "";
  }

  @Override
  public List<QueryType.Handler<?, ?>> queryHandlers() {
    return List.of(
        LIVE.handledBy(
            prefix -> workers.keySet().stream().filter(name -> name.startsWith(prefix)).count()));
  }

  @Override
  public StateSnapshot snapshot() {
    return STATE.snapshotOf(new TimerMap<>(workers));
  }

  @Override
  public void restore(InputStream json) throws IOException {
    workers = STATE.read(json);
  }
}
