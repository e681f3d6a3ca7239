package io.bowline.raft.examples.shards;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.stream.Stream;

/**
 * The state machine of one shard, which holds a set of hash slots. At most one shard serves a slot
 * at a time: the source commits a freeze before the target commits ownership. Every step of a move
 * carries an epoch, so duplicate and late steps are harmless.
 */
final class Shard implements StateMachine<Request, Reply>, Snapshottable {
  private final Slot[] slots = new Slot[Request.SLOTS];

  Shard() {
    Arrays.setAll(slots, number -> new Slot(0, Slot.State.GONE));
  }

  @Override
  public void apply(CommittedBatch<Request, Reply> batch) {
    while (batch.next()) {
      batch.reply(apply(batch.command()));
    }
  }

  Reply apply(Request request) {
    Slot slot = slots[request.slot()];
    return switch (request.op()) {
      case GET, EXPORT -> query(request);
      case PUT, ADD, REMOVE ->
          slot.state == Slot.State.SERVED && !request.key().isEmpty()
              ? Reply.of(slot.write(request))
              : Reply.ELSEWHERE;
      case FREEZE, IMPORT, OWN, DROP -> {
        slots[request.slot()] = step(slot, request);
        yield Reply.of("");
      }
    };
  }

  private static Slot step(Slot slot, Request request) {
    long epoch = request.number();
    Slot next = slot;
    if (request.op() == Request.Op.FREEZE && epoch > slot.epoch) {
      next = slot.withState(epoch, Slot.State.FROZEN);
    } else if (request.op() == Request.Op.DROP
        && epoch == slot.epoch
        && slot.state == Slot.State.FROZEN) {
      next = new Slot(epoch, Slot.State.GONE);
    } else if (request.op() == Request.Op.IMPORT || request.op() == Request.Op.OWN) {
      next = epoch > slot.epoch ? new Slot(epoch, Slot.State.ARRIVING) : slot;
      if (next.epoch == epoch && next.state == Slot.State.ARRIVING) {
        next.add(request.page());
        next = request.op() == Request.Op.OWN ? next.withState(epoch, Slot.State.SERVED) : next;
      }
    }
    return next;
  }

  @Override
  public Reply query(Request request) {
    Slot slot = slots[request.slot()];
    if (request.op() == Request.Op.EXPORT) {
      boolean isFrozen = slot.state == Slot.State.FROZEN && slot.epoch == request.number();
      return isFrozen ? new Reply(true, "", slot.page(request.key())) : Reply.ELSEWHERE;
    }
    return slot.state == Slot.State.SERVED ? Reply.of(slot.get(request.key())) : Reply.ELSEWHERE;
  }

  /**
   * Copies the state, which is cheap for small shards. A large shard should use a persistent map.
   */
  @Override
  public StateSnapshot snapshot() {
    return Json.snapshot(Stream.of(slots).map(Slot::image).toList());
  }

  @Override
  public void restore(InputStream state) throws IOException {
    Slot.Image[] images = Json.read(state, Slot.Image[].class);
    Arrays.setAll(slots, number -> Slot.of(images[number]));
  }
}
