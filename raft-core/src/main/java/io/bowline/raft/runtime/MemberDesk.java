package io.bowline.raft.runtime;

import io.bowline.raft.core.Input;
import io.bowline.raft.model.CatchUp;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Hands operators' wishes about the members to the core, and tells them what it makes of each. Runs
 * on the raft stage where nothing else is said.
 */
public final class MemberDesk {
  /**
   * One call of an operator.
   *
   * @param readIndex of the membership that the caller has read; empty for the one in force
   * @param progress hears on the callback executor
   */
  public record Request(
      List<MemberChange> changes,
      OptionalLong readIndex,
      boolean force,
      long withinNanos,
      long withinBytes,
      Consumer<CatchUp> progress) {}

  private static final class Waiting {
    final long readIndex;
    final Consumer<CatchUp> progress;
    final Consumer<MembershipOutcome> receiver;

    /** News that wait for a callback which is slow: no more are queued behind them. */
    final AtomicInteger untold = new AtomicInteger();

    Waiting(long readIndex, Consumer<CatchUp> progress, Consumer<MembershipOutcome> receiver) {
      this.readIndex = readIndex;
      this.progress = progress;
      this.receiver = receiver;
    }
  }

  private final NodeLoop loop;
  private final Executor callbacks;
  private final Foreign foreign;
  private final Map<Long, Waiting> asked = new LinkedHashMap<>();
  private long lastTicket;
  private volatile boolean isBusy;
  private volatile @Nullable Refused over;

  MemberDesk(NodeLoop loop, NodeWorld world) {
    this.loop = loop;
    this.callbacks = world.executor(NodeEnvironment.Stage.CALLBACK);
    this.foreign = world.foreign();
  }

  /**
   * Any thread.
   *
   * @param receiver hears once, on the callback executor; of a node that has ended, here and now
   */
  public void fulfil(Request request, Consumer<MembershipOutcome> receiver) {
    Refused refused = over;
    if (refused != null) {
      receiver.accept(refused);
    } else {
      loop.task(() -> begin(request, outcome -> callbacks.execute(() -> receiver.accept(outcome))));
    }
  }

  /** Whether a wish waits here. Any thread. */
  public boolean isBusy() {
    return isBusy;
  }

  /** Ends the wish that waits here, if it can still be ended. Any thread. */
  public void cancel() {
    loop.post(new Input.CancelChange());
  }

  private void begin(Request request, Consumer<MembershipOutcome> receiver) {
    Refused refused = over;
    if (refused != null) {
      receiver.accept(refused);
      return;
    }
    long ticket = ++lastTicket;
    long readIndex = request.readIndex().orElseGet(() -> loop.status().membershipIndex());
    asked.put(ticket, new Waiting(readIndex, request.progress(), receiver));
    isBusy = true;
    Input change =
        new Input.ChangeMembers(
            ticket,
            readIndex,
            request.force(),
            request.withinNanos(),
            request.withinBytes(),
            request.changes());
    if (!loop.decide(change)) {
      answered(ticket, new Refused(Reason.NOT_SERVED, "the group is not founded here"));
    }
  }

  void catchingUp(long ticket, CatchUp progress) {
    Waiting caller = asked.get(ticket);
    if (caller != null && caller.untold.get() < Membership.MAX_MEMBERS) {
      caller.untold.incrementAndGet();
      callbacks.execute(
          () -> {
            caller.untold.decrementAndGet();
            foreign.call("who hears of progress", () -> caller.progress.accept(progress));
          });
    }
  }

  /** The core has decided. */
  void answered(long ticket, MembershipOutcome outcome) {
    Waiting caller = asked.remove(ticket);
    isBusy = !asked.isEmpty();
    if (caller != null) {
      caller.receiver.accept(outcome);
    }
  }

  /** The node ends: who waits is told that nobody here will see what becomes of it. */
  void stop(String reason) {
    over = new Refused(Reason.NOT_SERVED, reason);
    for (Waiting caller : asked.values()) {
      caller.receiver.accept(new MembershipOutcome.Unknown(caller.readIndex, reason));
    }
    asked.clear();
  }
}
