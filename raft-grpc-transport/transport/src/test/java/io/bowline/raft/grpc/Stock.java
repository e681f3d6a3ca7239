package io.bowline.raft.grpc;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.StateMachine;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/// Both versions of the service that docs/guide/low-level.md upgrades.
final class Stock implements StateMachine<Stock.Command, Long> {
  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
  @JsonSubTypes({
    @JsonSubTypes.Type(value = Add.class, name = "add"),
    @JsonSubTypes.Type(value = Drop.class, name = "drop")
  })
  sealed interface Command {}

  record Add(String item, Long count) implements Command {} // Level 2 adds the optional count.

  record Drop(String item) implements Command {} // New at level 2.

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
  @JsonSubTypes(@JsonSubTypes.Type(value = AddV1.class, name = "add"))
  sealed interface CommandV1 {}

  record AddV1(String item) implements CommandV1 {}

  private final Map<String, Long> counts = new TreeMap<>();

  static GroupBuilder<Command, Long> configure(GroupBuilder<Command, Long> group) {
    group
        .applicationLevel(2)
        .commands(JacksonCodec.stable(Command.class))
        .legacyCommands(1, JacksonCodec.stable(CommandV1.class));
    return group.replies(Codec.int64());
  }

  @Override
  public void apply(CommittedBatch<Command, Long> batch) {
    while (batch.next()) {
      if (batch.command() instanceof Add add) {
        String key =
            batch.applicationLevel() >= 2 ? add.item().toLowerCase(Locale.ROOT) : add.item();
        batch.reply(counts.merge(key, add.count() == null ? 1 : add.count(), Long::sum));
      } else if (batch.command() instanceof Drop drop) {
        batch.reply(counts.remove(drop.item()) == null ? 0L : 1L);
      }
    }
  }

  @Override
  public Long query(Command query) {
    return (long) counts.size();
  }

  /// The version at application level 1.
  static final class V1 implements StateMachine<CommandV1, Long> {
    private final Map<String, Long> counts = new TreeMap<>();

    @Override
    public void apply(CommittedBatch<CommandV1, Long> batch) {
      while (batch.next()) {
        batch.reply(counts.merge(((AddV1) batch.command()).item(), 1L, Long::sum));
      }
    }

    @Override
    public Long query(CommandV1 query) {
      return (long) counts.size();
    }
  }
}
