package io.bowline.raft.grpc;

import com.fasterxml.jackson.core.type.TypeReference;
import io.bowline.raft.CommittedBatch;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.QueryType;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;

/// Account balances, with JSON commands, a typed query and JSON snapshots.
class Accounts implements QueryableStateMachine<Accounts.Deposit, Long>, Snapshottable {
  record Deposit(String account, long cents) {
    Deposit {
      Objects.requireNonNull(account, "account"); // Refuses the command before it is proposed.
    }
  }

  static final Codec<Deposit> COMMANDS = JacksonCodec.stable(Deposit.class);
  static final QueryType<String, Long> BALANCE =
      QueryType.of("balance", Codec.utf8(), Codec.int64());
  static final JacksonCodec<TreeMap<String, Long>> STATE =
      JacksonCodec.stable(new TypeReference<TreeMap<String, Long>>() {});

  private TreeMap<String, Long> balances = new TreeMap<>();

  @Override
  public void apply(CommittedBatch<Deposit, Long> batch) {
    while (batch.next()) {
      Deposit deposit = batch.command();
      batch.reply(balances.merge(deposit.account(), deposit.cents(), Long::sum));
    }
  }

  @Override
  public List<QueryType.Handler<?, ?>> queryHandlers() {
    return List.of(BALANCE.handledBy(account -> balances.getOrDefault(account, 0L)));
  }

  @Override
  public StateSnapshot snapshot() {
    return STATE.snapshotOf(new TreeMap<>(balances));
  }

  @Override
  public void restore(InputStream json) throws IOException {
    balances = STATE.read(json);
  }
}
