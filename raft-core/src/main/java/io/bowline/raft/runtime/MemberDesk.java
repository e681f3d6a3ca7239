package io.bowline.raft.runtime;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Conflict;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.DirectoryState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Where operators' wishes about the members wait: for what the core makes of each change, and, of a
 * wish that takes several, for the time of the next one. Runs on the raft stage where nothing else
 * is said.
 */
public final class MemberDesk {
  private static final long PAUSE_NANOS = 50_000_000;

  /** One change of a wish. */
  @FunctionalInterface
  public interface Step {
    /**
     * What is to be changed of that membership; null if it is too early. No change at all means
     * that this step is done.
     */
    @Nullable List<MemberChange> next(CoreStatus now);
  }

  private final NodeLoop loop;
  private final NodeEnvironment environment;
  private final PeerAddresses addresses;
  private final Map<Long, Consumer<MembershipOutcome>> asked = new LinkedHashMap<>();
  private final List<Wish> wishes = new ArrayList<>();
  private final JoiningDirectories joining = new JoiningDirectories();
  private long lastTicket;
  private volatile @Nullable Refused over;

  MemberDesk(NodeLoop loop, NodeEnvironment environment, PeerAddresses addresses) {
    this.loop = loop;
    this.environment = environment;
    this.addresses = addresses;
  }

  // ---- who waits to be added

  /** A directory said that it joins; null if it is gone. Any thread. */
  void joins(NodeId id, @Nullable DirectoryState directory) {
    joining.put(id, directory);
  }

  /**
   * What that node said of its directory, which waits to be added; null if none does. Any thread.
   */
  public @Nullable DirectoryState joining(NodeId id) {
    return joining.of(id);
  }

  /** Has the transport look for a node that is no member yet. Any thread. */
  public void invite(NodeId id, String address) {
    loop.task(() -> addresses.invite(id, address));
  }

  // ---- wishes

  /**
   * Does the steps one after the other, each as soon as it may be done. Any thread.
   *
   * @param force also into a configuration that might not serve
   * @param receiver hears once, on the callback executor; of a node that has ended, here and now
   */
  public void fulfil(
      List<Step> steps, boolean force, long deadlineNanos, Consumer<MembershipOutcome> receiver) {
    Refused refused = over;
    if (refused != null) {
      receiver.accept(refused);
      return;
    }
    Consumer<MembershipOutcome> told =
        outcome ->
            environment
                .executor(NodeEnvironment.Stage.CALLBACK)
                .execute(() -> receiver.accept(outcome));
    loop.task(() -> begin(new Wish(steps, force, deadlineNanos, told)));
  }

  private void begin(Wish wish) {
    Refused refused = over;
    if (refused != null) {
      wish.receiver.accept(refused);
    } else {
      wishes.add(wish);
      wish.goOn();
    }
  }

  private final class Wish {
    private final List<Step> steps;
    private final boolean force;
    private final long deadlineNanos;
    private final Consumer<MembershipOutcome> receiver;
    private int done;
    private Runnable cancelPause = () -> {};
    private MembershipOutcome last =
        new Refused(
            Reason.NOT_CAUGHT_UP,
            "the time was over: a node that is to be added must run, join, and be at that address");

    Wish(
        List<Step> steps, boolean force, long deadlineNanos, Consumer<MembershipOutcome> receiver) {
      this.steps = steps;
      this.force = force;
      this.deadlineNanos = deadlineNanos;
      this.receiver = receiver;
    }

    void goOn() {
      if (!wishes.contains(this)) {
        return; // the node has ended meanwhile
      }
      if (deadlineNanos - environment.nanoTime() <= 0) {
        end(last);
        return;
      }
      CoreStatus now = loop.status();
      List<MemberChange> changes = steps.get(done).next(now);
      if (changes == null) {
        pause();
      } else {
        long ticket = ++lastTicket;
        asked.put(ticket, this::answered);
        if (!loop.change(ticket, now.membershipIndex(), force, changes)) {
          MemberDesk.this.answered(
              ticket, new Refused(Reason.NOT_SERVED, "the group is not founded here"));
        }
      }
    }

    private void answered(MembershipOutcome outcome) {
      last = outcome;
      if (outcome instanceof Done) {
        done++;
        if (done == steps.size()) {
          end(outcome);
        } else {
          loop.task(this::goOn);
        }
      } else if (outcome instanceof Conflict
          || (outcome instanceof Refused refused && isForNow(refused.reason()))) {
        pause();
      } else {
        end(outcome);
      }
    }

    private boolean isForNow(Reason reason) {
      return reason == Reason.NOT_READY
          || reason == Reason.RUNNING
          || reason == Reason.NOT_CAUGHT_UP
          || reason == Reason.NO_QUORUM;
    }

    private void pause() {
      long next = environment.nanoTime() + PAUSE_NANOS;
      cancelPause = environment.schedule(next, () -> loop.task(this::goOn));
    }

    private void end(MembershipOutcome outcome) {
      wishes.remove(this);
      if (wishes.isEmpty() && over == null) {
        addresses.forgetInvited();
      }
      receiver.accept(outcome);
    }
  }

  // ---- the core

  /** The core has decided. */
  void answered(long ticket, MembershipOutcome outcome) {
    Consumer<MembershipOutcome> receiver = asked.remove(ticket);
    if (receiver != null) {
      receiver.accept(outcome);
    }
  }

  /** The node ends: who waits is told that nobody here will see what becomes of it. */
  void stop(String reason) {
    over = new Refused(Reason.NOT_SERVED, reason);
    asked.clear();
    for (Wish wish : List.copyOf(wishes)) {
      wish.cancelPause.run();
      wish.end(new MembershipOutcome.Unknown(reason));
    }
  }
}
