package io.bowline.raft.benchmarks.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.QueryType;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/// A minimal state machine with watches. Each command is a key, which it keeps and signals.
public final class LastKeyRegister implements QueryableStateMachine<byte[], Long>, Snapshottable {
  /// Returns 1 if the request is the last key written, otherwise 0. A watch waits for 1.
  public static final QueryType<String, Long> IS_LAST =
      QueryType.of("is-last", Codec.utf8(), Codec.int64())
          .waitingOn(key -> key, (_, isLast) -> isLast == 1);

  private String last = "";

  @Override
  public void apply(CommittedBatch<byte[], Long> batch) {
    while (batch.next()) {
      last = new String(batch.command(), UTF_8);
      batch.signal(last);
      batch.reply(batch.index());
    }
  }

  @Override
  public List<QueryType.Handler<?, ?>> queryHandlers() {
    return List.of(IS_LAST.handledBy(key -> key.equals(last) ? 1L : 0L));
  }

  @Override
  public StateSnapshot snapshot() {
    byte[] then = last.getBytes(UTF_8);
    return StateSnapshot.isolated(out -> out.write(then));
  }

  @Override
  public void restore(InputStream state) throws IOException {
    last = new String(state.readAllBytes(), UTF_8);
  }
}
