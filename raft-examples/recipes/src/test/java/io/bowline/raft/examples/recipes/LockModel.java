package io.bowline.raft.examples.recipes;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.bowline.raft.examples.recipes.Locks.Acquire;
import io.bowline.raft.examples.recipes.Locks.Hold;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import java.util.LinkedHashMap;
import java.util.Map;

/// The sequential model of [Locks] with a single lock. Immutable, and all times are nanoseconds of
/// replicated time.
///
/// @param leaseEnd [#NEVER] if the lock is free
/// @param waiters by owner, in their order of arrival
record LockModel(long now, Hold hold, long leaseEnd, long lastToken, Map<String, Waiter> waiters) {
  private static final long NEVER = Long.MAX_VALUE;
  static final LockModel FREE = new LockModel(0, Locks.FREE, NEVER, 0, Map.of());

  record Waiter(long lease, long deadline) {}

  LockModel at(long nanos) {
    var state = new LockModel(nanos, hold, leaseEnd, lastToken, waiters);
    while (state.leaseEnd <= nanos) {
      // On equal deadlines, the lease ends first, because the name of its timer table sorts first.
      state = state.withoutWaitersDueBy(state.leaseEnd - 1).handOver();
    }
    return state.withoutWaitersDueBy(nanos);
  }

  LockModel after(Command command) {
    if (command.is(Locks.ACQUIRE)) {
      return acquire(command.request(Locks.ACQUIRE));
    }
    return isReleasedBy(command) ? handOver() : this;
  }

  static Reply reply(LockModel before, LockModel after, Command command) {
    if (command.is(Locks.ACQUIRE)) {
      return Locks.ACQUIRE.reply(after.hold);
    }
    return command.is(Locks.RELEASE)
        ? Locks.RELEASE.reply(before.isReleasedBy(command))
        : Reply.tick();
  }

  private boolean isReleasedBy(Command command) {
    return command.is(Locks.RELEASE)
        && !hold.equals(Locks.FREE)
        && hold.token() == command.request(Locks.RELEASE).token();
  }

  private LockModel acquire(Acquire request) {
    long lease = MILLISECONDS.toNanos(request.leaseMillis());
    if (hold.owner().equals(request.owner())) {
      return new LockModel(now, hold, now + lease, lastToken, waiters);
    }
    Map<String, Waiter> joined = new LinkedHashMap<>(waiters);
    joined.put(
        request.owner(), new Waiter(lease, now + MILLISECONDS.toNanos(request.waitMillis())));
    var state = new LockModel(now, hold, leaseEnd, lastToken, joined);
    return hold.equals(Locks.FREE) ? state.handOver() : state;
  }

  private LockModel handOver() {
    if (waiters.isEmpty()) {
      return new LockModel(now, Locks.FREE, NEVER, lastToken, waiters);
    }
    String owner = waiters.keySet().iterator().next();
    Map<String, Waiter> rest = new LinkedHashMap<>(waiters);
    long lease = rest.remove(owner).lease();
    return new LockModel(now, new Hold(owner, lastToken + 1), now + lease, lastToken + 1, rest);
  }

  private LockModel withoutWaitersDueBy(long nanos) {
    Map<String, Waiter> rest = new LinkedHashMap<>(waiters);
    rest.values().removeIf(waiter -> waiter.deadline() <= nanos);
    return new LockModel(now, hold, leaseEnd, lastToken, rest);
  }
}
