package io.bowline.raft.examples.shards;

import java.io.IOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/// Moves hash slots between shards. It keeps no state of its own: a move in progress is recorded in
/// the shard map, and if it is interrupted, the next move of that slot finishes it first.
record SlotMover(Shards shards) {
  /// Moves a hash slot to the shard `to`, and returns once that shard serves it. Requests for the
  /// slot's keys wait while its data is being copied.
  void move(int slot, String to) throws IOException, InterruptedException {
    while (true) {
      ShardMap.Assignment place =
          shards.change(ShardMapStateMachine.Kind.BEGIN, to, List.of(), slot, 0).slots().get(slot);
      if (!place.next().isEmpty()) {
        completeMove(slot, place);
      } else if (!place.shard().equals(to)) {
        throw new IllegalArgumentException("there is no shard '" + to + "': make it first");
      }
      if (place.next().isEmpty() || place.next().equals(to)) {
        return;
      }
    }
  }

  private void completeMove(int slot, ShardMap.Assignment move)
      throws IOException, InterruptedException {
    if (!move.shard().isEmpty()) {
      step(move.shard(), ShardRequest.Op.FREEZE, slot, move, ShardRequest.Page.NONE);
      copy(slot, move);
      step(move.shard(), ShardRequest.Op.DROP, slot, move, ShardRequest.Page.NONE);
    } else {
      step(move.next(), ShardRequest.Op.OWN, slot, move, ShardRequest.Page.NONE);
    }
    shards.change(ShardMapStateMachine.Kind.END, "", List.of(), slot, move.epoch());
  }

  /// Copies a hash slot page by page from its old shard, which has frozen (stopped serving) it, to
  /// its new shard. Stops if the slot is no longer frozen there, because a concurrent caller has
  /// then already finished the copy.
  private void copy(int slot, ShardMap.Assignment move) throws IOException, InterruptedException {
    for (String after = ""; ; ) {
      ShardReply exported =
          shards.step(
              move.shard(),
              ShardRequest.step(
                  ShardRequest.Op.EXPORT, slot, move.epoch(), after, ShardRequest.Page.NONE));
      if (!exported.isHere()) {
        return;
      } else if (exported.page().entries().isEmpty()) {
        step(move.next(), ShardRequest.Op.OWN, slot, move, exported.page());
        return;
      }
      step(move.next(), ShardRequest.Op.IMPORT, slot, move, exported.page());
      after = Collections.max(exported.page().entries().keySet());
    }
  }

  private void step(
      String shard, ShardRequest.Op op, int slot, ShardMap.Assignment move, ShardRequest.Page page)
      throws IOException, InterruptedException {
    shards.step(shard, ShardRequest.step(op, slot, move.epoch(), "", page));
  }

  /// Balances the slots across the shards with as few moves as possible. Returns the number of
  /// moves.
  int rebalance() throws IOException, InterruptedException {
    for (int moves = 0; ; moves++) {
      ShardMap map = shards.refreshMap();
      List<String> owners = map.slots().stream().map(ShardMap.Assignment::shard).toList();
      Comparator<String> bySlots =
          Comparator.comparingInt(shard -> Collections.frequency(owners, shard));
      String leastLoaded =
          map.shards().keySet().stream()
              .min(bySlots)
              .orElseThrow(() ->
                  new IllegalArgumentException(
                      "cannot rebalance, because there is no shard: create one first"));
      String mostLoaded =
          owners.contains("") ? "" : Collections.max(map.shards().keySet(), bySlots);
      if (!mostLoaded.isEmpty()
          && Collections.frequency(owners, mostLoaded) - Collections.frequency(owners, leastLoaded)
              < 2) {
        return moves;
      }
      move(owners.indexOf(mostLoaded), leastLoaded);
    }
  }
}
