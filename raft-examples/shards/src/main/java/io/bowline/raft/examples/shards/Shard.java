package io.bowline.raft.examples.shards;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.stream.Stream;

/// The state machine of one shard. Keys are hashed into slots, and each shard holds some of the
/// slots.
///
/// At most one shard serves a slot at a time: when a slot moves, the old shard commits a command
/// that stops serving it (a freeze) before the new shard commits one that takes it over. Each of
/// these commands carries the number of the move (its epoch), so duplicate and late commands are
/// harmless.
final class Shard implements StateMachine<ShardRequest, ShardReply>, Snapshottable {
  private final HashSlot[] slots = new HashSlot[ShardRequest.SLOTS];

  Shard() {
    Arrays.setAll(slots, _ -> new HashSlot(0, HashSlot.State.GONE));
  }

  @Override
  public void apply(CommittedBatch<ShardRequest, ShardReply> batch) {
    while (batch.next()) {
      batch.reply(apply(batch.command()));
    }
  }

  ShardReply apply(ShardRequest request) {
    HashSlot slot = slots[request.slot()];
    return switch (request.op()) {
      case GET, EXPORT -> query(request);
      case PUT, ADD, REMOVE ->
          slot.state == HashSlot.State.SERVED && !request.key().isEmpty()
              ? ShardReply.of(slot.write(request))
              : ShardReply.ELSEWHERE;
      case FREEZE, IMPORT, OWN, DROP -> {
        slots[request.slot()] = step(slot, request);
        yield ShardReply.of("");
      }
    };
  }

  private static HashSlot step(HashSlot slot, ShardRequest request) {
    long epoch = request.number();
    HashSlot next = slot;
    if (request.op() == ShardRequest.Op.FREEZE && epoch > slot.epoch) {
      next = slot.withState(epoch, HashSlot.State.FROZEN);
    } else if (request.op() == ShardRequest.Op.DROP
        && epoch == slot.epoch
        && slot.state == HashSlot.State.FROZEN) {
      next = new HashSlot(epoch, HashSlot.State.GONE);
    } else if (request.op() == ShardRequest.Op.IMPORT || request.op() == ShardRequest.Op.OWN) {
      next = epoch > slot.epoch ? new HashSlot(epoch, HashSlot.State.ARRIVING) : slot;
      if (next.epoch == epoch && next.state == HashSlot.State.ARRIVING) {
        next.add(request.page());
        next =
            request.op() == ShardRequest.Op.OWN
                ? next.withState(epoch, HashSlot.State.SERVED)
                : next;
      }
    }
    return next;
  }

  @Override
  public ShardReply query(ShardRequest request) {
    HashSlot slot = slots[request.slot()];
    if (request.op() == ShardRequest.Op.EXPORT) {
      boolean isFrozen = slot.state == HashSlot.State.FROZEN && slot.epoch == request.number();
      return isFrozen ? new ShardReply(true, "", slot.page(request.key())) : ShardReply.ELSEWHERE;
    }
    return slot.state == HashSlot.State.SERVED
        ? ShardReply.of(slot.get(request.key()))
        : ShardReply.ELSEWHERE;
  }

  /// Copies the state, which is cheap for small shards. A large shard should use a persistent map.
  @Override
  public StateSnapshot snapshot() {
    return JsonCodecs.snapshot(Stream.of(slots).map(HashSlot::image).toList());
  }

  @Override
  public void restore(InputStream state) throws IOException {
    HashSlot.Image[] images = JsonCodecs.read(state, HashSlot.Image[].class);
    Arrays.setAll(slots, number -> HashSlot.of(images[number]));
  }
}
