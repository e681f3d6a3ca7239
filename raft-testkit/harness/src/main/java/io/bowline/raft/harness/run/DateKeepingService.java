package io.bowline.raft.harness.run;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.ServiceDeclaration;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.ServiceUnderTest;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// A service that only makes its leader keep the date. It needs no state, because the simulator
/// derives each command's date from the log.
public class DateKeepingService implements QueryableStateMachine<Command, Reply> {
  public static final CommandType<Boolean, Boolean> PING =
      CommandType.of("ping", Codec.bool(), Codec.bool());

  static Application<Command, Reply> application() {
    return ServiceUnderTest.of(DateKeepingService::new).asking(_ -> PING.command(true));
  }

  @Override
  public void apply(CommittedBatch<Command, Reply> batch) {
    while (batch.next()) {
      batch.reply(batch.command().is(PING) ? PING.reply(true) : Reply.tick());
    }
  }

  @Override
  public List<CommandType<?, ?>> commandTypes() {
    return List.of(PING);
  }

  @Override
  public List<QueryType.Handler<?, ?>> queryHandlers() {
    return List.of();
  }

  @Override
  public ServiceDeclaration serviceDeclaration() {
    return new ServiceDeclaration(0, 1, 0, Map.of(), Set.of(), /* usesDates= */ true);
  }
}
