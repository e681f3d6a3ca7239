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
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;

final class Presence
    implements QueryableStateMachine<Command, Reply>,
        TimedStateMachine<Command, Reply>,
        Snapshottable {
  static final CommandType<String, Long> RENEW =
      CommandType.of("renew", Codec.utf8(), Codec.int64());
  static final QueryType<String, Long> DEADLINE =
      QueryType.of("deadline", Codec.utf8(), Codec.int64())
          .waitingOn(name -> name, (_, nanos) -> nanos == 0);
  static final JacksonCodec<TimerMap<String>> STATE =
      JacksonCodec.stable(new TypeReference<TimerMap<String>>() {});

  TimerMap<String> workers = new TimerMap<>();

  @Override
  public void apply(CommittedBatch<Command, Reply> batch) {
    while (batch.next()) {
      workers.removeDue(batch.timeNanos()).forEach(batch::signal);
      Command command = batch.command();
      if (command.is(RENEW)) {
        workers.schedule(command.request(RENEW), batch.timeNanos(), Duration.ofSeconds(2));
        batch.reply(RENEW.reply((long) workers.size()));
      } else {
        batch.reply(Reply.tick());
      }
    }
  }

  @Override
  public List<CommandType<?, ?>> commandTypes() {
    return List.of(RENEW);
  }

  @Override
  public List<QueryType.Handler<?, ?>> queryHandlers() {
    return List.of(DEADLINE.handledBy(name -> workers.getOrDefault(name, 0L)));
  }

  @Override
  public OptionalLong nextDeadline() {
    return workers.nextDeadline();
  }

  @Override
  public Command tick() {
    return Command.tick();
  }

  @Override
  public StateSnapshot snapshot() {
    return STATE.snapshotOf(workers);
  }

  @Override
  public void restore(InputStream json) throws IOException {
    workers = STATE.read(json);
  }
}
