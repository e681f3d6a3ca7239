package io.bowline.raft;

import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.NodeEventListener;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Delivers a node's events to the application's [RaftListener]s on the callback executor. Calls
/// are made one at a time and in order, even if the executor is multi-threaded.
final class ListenerAdapter implements NodeEventListener {
  /// The events that may wait for a blocked listener. The newest describe the node best.
  static final int MAX_WAITING_EVENTS = 4096;

  private final List<RaftListener> listeners;
  private final Executor executor;
  private final UserCodeGuard guard;
  private final ArrayDeque<Consumer<RaftListener>> waiting = new ArrayDeque<>();
  private boolean running;

  // The following fields are accessed only from the node's Raft event loop.
  private boolean isLeader;
  private long ledTerm;
  private boolean serving;
  private @Nullable NodeId leader;
  private long leaderTerm;

  ListenerAdapter(List<RaftListener> listeners, GuardedEnvironment environment) {
    this.listeners = List.copyOf(listeners);
    this.guard = environment.guard();
    this.executor = environment.executor(NodeEnvironment.Stage.CALLBACK);
  }

  @Override
  public void roleChanged(NodeRole role, long term, @Nullable NodeId known) {
    boolean leadsNow = role == NodeRole.LEADER;
    if (isLeader && (!leadsNow || term != ledTerm)) {
      notifyLeadershipLost();
    }
    if (known == null ? leader != null : !known.equals(leader) || term != leaderTerm) {
      leader = known;
      leaderTerm = term;
      enqueue(listener -> listener.leaderChanged(Optional.ofNullable(known), term));
    }
    if (leadsNow && !isLeader) {
      isLeader = true;
      ledTerm = term;
      enqueue(listener -> listener.leadershipGained(term));
    }
  }

  private void notifyLeadershipLost() {
    isLeader = false;
    long term = ledTerm;
    enqueue(listener -> listener.leadershipLost(term));
  }

  @Override
  public void membershipChanged(Membership membership) {
    enqueue(listener -> listener.membershipChanged(membership));
  }

  @Override
  public void removed(long index) {
    enqueue(listener -> listener.removed(index));
  }

  @Override
  public void serving(boolean now) {
    if (serving != now) {
      serving = now;
      enqueue(listener -> listener.healthChanged(now));
    }
  }

  @Override
  public void snapshotTaken(long index, long bytes) {
    enqueue(listener -> listener.snapshotTaken(index, bytes));
  }

  @Override
  public void stateRestored(long index) {
    enqueue(listener -> listener.stateRestored(index));
  }

  @Override
  public void halted(String reason, @Nullable Throwable cause) {
    enqueue(listener -> listener.halted(reason));
  }

  private void enqueue(Consumer<RaftListener> call) {
    boolean isOverflow;
    boolean wasRunning;
    synchronized (waiting) {
      isOverflow = waiting.size() == MAX_WAITING_EVENTS;
      if (isOverflow) {
        waiting.remove();
      }
      waiting.add(call);
      wasRunning = running;
      running = true;
    }
    if (isOverflow) {
      guard.reportFailure(
          "a RaftListener is blocked, so its oldest events are dropped",
          new IllegalStateException(MAX_WAITING_EVENTS + " events are waiting"));
    } else if (!wasRunning) {
      executor.execute(this::drain);
    }
  }

  private void drain() {
    while (true) {
      Consumer<RaftListener> call;
      synchronized (waiting) {
        call = waiting.poll();
        if (call == null) {
          running = false;
          return;
        }
      }
      // The guard catches exceptions from a listener, so the others and later events are still
      // served.
      for (RaftListener listener : listeners) {
        guard.call("a RaftListener", () -> call.accept(listener));
      }
    }
  }
}
