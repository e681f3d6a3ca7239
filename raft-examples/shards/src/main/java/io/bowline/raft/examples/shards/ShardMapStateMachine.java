package io.bowline.raft.examples.shards;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/// Replicates the [ShardMap] in the group `map`, which runs on every host. Each reply is the whole
/// map.
final class ShardMapStateMachine
    implements StateMachine<ShardMapStateMachine.Change, ShardMap>, Snapshottable {
  static final GroupId GROUP = GroupId.of("map");

  enum Kind {
    LOOK,
    HOST,
    SHARD,
    BEGIN,
    END
  }

  /// A request to read the map, register a host or shard, or begin or end a slot move. `values`
  /// holds a host's address or a shard's hosts.
  record Change(Kind kind, String name, List<String> values, int slot, long epoch) {
    static final Codec<Change> CODEC = JsonCodecs.codec(Change.class);
    static final Change LOOK = new Change(Kind.LOOK, "", List.of(), 0, 0);

    Change {
      Stream.of(kind, name).forEach(Objects::requireNonNull);
      values = List.copyOf(values);
      Objects.checkIndex(slot, ShardRequest.SLOTS);
    }
  }

  private ShardMap map = ShardMap.EMPTY;

  @Override
  public void apply(CommittedBatch<Change, ShardMap> batch) {
    while (batch.next()) {
      map = next(batch.command());
      batch.reply(map);
    }
  }

  /// Returns the shard map that results from a change. A hash slot can have only one move in
  /// progress, and each move gets a new number (epoch). A shard that still holds slots cannot be
  /// removed.
  private ShardMap next(Change change) {
    ShardMap.Assignment place = map.slots().get(change.slot());
    String name = change.name();
    return switch (change.kind()) {
      case LOOK -> map;
      case HOST -> map.withHost(name, String.join("", change.values()));
      case SHARD ->
          change.values().isEmpty() && map.usesShard(name)
              ? map
              : map.withShard(name, change.values());
      case BEGIN ->
          place.next().isEmpty() && !place.shard().equals(name) && map.shards().containsKey(name)
              ? map.with(
                  change.slot(), new ShardMap.Assignment(place.shard(), place.epoch() + 1, name))
              : map;
      case END ->
          place.epoch() == change.epoch() && !place.next().isEmpty()
              ? map.with(change.slot(), new ShardMap.Assignment(place.next(), place.epoch(), ""))
              : map;
    };
  }

  @Override
  public ShardMap query(Change any) {
    return map;
  }

  @Override
  public StateSnapshot snapshot() {
    return JsonCodecs.snapshot(map);
  }

  @Override
  public void restore(InputStream state) throws IOException {
    map = JsonCodecs.read(state, ShardMap.class);
  }
}
