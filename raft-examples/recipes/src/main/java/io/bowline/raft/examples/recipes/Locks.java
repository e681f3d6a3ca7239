package io.bowline.raft.examples.recipes;

import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimerTable;
import java.time.Duration;

/// Fair, expiring locks with fencing tokens, also for leader election (docs/cookbook/README.md).
class Locks {
  /// Takes or renews a lock. If another owner holds it, waits in line for `waitMillis`.
  record Acquire(String lock, String owner, long leaseMillis, long waitMillis) {
    Acquire {
      Recipes.requireNames(lock, owner);
    }
  }

  record Release(String lock, long token) {
    Release {
      Recipes.requireNames(lock);
    }
  }

  record Claim(String lock, String owner) {}

  record Hold(String owner, long token) {}

  static final Hold FREE = new Hold("", 0);

  /// Replies with the lock's holder, which may be another owner.
  static final CommandType<Acquire, Hold> ACQUIRE =
      Recipes.command("acquire", Acquire.class, Hold.class);

  static final CommandType<Release, Boolean> RELEASE =
      Recipes.command("release", Release.class, Boolean.class);

  /// A watch waits until the lock has been handed to the owner.
  static final QueryType<Claim, Hold> HOLDER =
      Recipes.query("holder", Claim.class, Hold.class)
          .waitingOn(
              claim -> WaitingList.id(claim.lock(), claim.owner()),
              (claim, hold) -> hold.owner().equals(claim.owner()));

  static final Table<String, Hold> HOLDS = Recipes.table("holds", Hold.class);
  private static final TimerTable<String> LEASES = TimerTable.of("leases", KeyCodec.utf8());

  RocksService service() {
    return RocksService.of(HOLDS, Recipes.COUNTERS)
        .tables(WaitingList.ORDER, WaitingList.PLACES, WaitingList.HEADS)
        .applicationLevel(Recipes.SKIP_LEVEL)
        .command(ACQUIRE, this::acquire)
        .command(RELEASE, this::release)
        .lookup(HOLDER, (view, claim) -> view.get(HOLDS, claim.lock()).orElse(FREE))
        .timers(LEASES, this::handOver)
        .timers(WaitingList.TIMEOUTS, WaitingList::leave);
  }

  private Hold acquire(Acquire in, RocksTransaction tx) {
    Hold hold = tx.get(HOLDS, in.lock()).orElse(FREE);
    if (hold.owner().equals(in.owner())) {
      LEASES.schedule(tx, in.lock(), Duration.ofMillis(in.leaseMillis()));
      return hold;
    }
    var waiter = new WaitingList.Waiter(in.owner(), in.leaseMillis());
    WaitingList.join(tx, in.lock(), waiter, in.waitMillis());
    return hold.equals(FREE) ? handOver(in.lock(), tx) : hold;
  }

  /// Releases a lock if the fencing token matches. Matching by owner instead would let a delayed
  /// request release a lock that the same owner has since acquired again.
  private boolean release(Release in, RocksTransaction tx) {
    boolean held = tx.get(HOLDS, in.lock()).filter(hold -> hold.token() == in.token()).isPresent();
    if (held) {
      handOver(in.lock(), tx);
    }
    return held;
  }

  /// Gives the lock to the first waiter, or else frees it.
  private Hold handOver(String lock, RocksTransaction tx) {
    tx.delete(HOLDS, lock);
    LEASES.remove(tx, lock);
    WaitingList.Waiter next = WaitingList.poll(tx, lock).orElse(null);
    if (next == null) {
      return FREE;
    }
    Hold hold = new Hold(next.name(), nextToken(tx));
    tx.put(HOLDS, lock, hold);
    LEASES.schedule(tx, lock, Duration.ofMillis(next.leaseMillis()));
    return hold;
  }

  /// All locks share one counter, so tokens keep rising although a free lock stores nothing.
  long nextToken(RocksTransaction tx) {
    return Recipes.nextUnique(tx, "token");
  }

  public static void main(String[] args) {
    try (RecipeDemo locks = new RecipeDemo(new Locks().service())) {
      locks.write(ACQUIRE, new Acquire("leader", "ann", 60_000, 0));
      locks.write(ACQUIRE, new Acquire("leader", "bob", 200, 60_000));
      locks.write(ACQUIRE, new Acquire("leader", "eve", 60_000, 60_000));
      locks.write(RELEASE, new Release("leader", 1));
      locks.await(HOLDER, new Claim("leader", "eve")); // Bob does not renew his lock.
      locks.write(RELEASE, new Release("leader", 2));
    }
  }
}
