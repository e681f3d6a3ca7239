package io.bowline.raft.runtime.observe;

import io.bowline.raft.model.RaftEvent;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delivers a node's events to its subscribers, in order, on the callback executor. A slow
 * subscriber loses its oldest events and receives a {@code MISSED} event instead. Thread-safe.
 */
public final class EventFeed {
  private static final int MOST_WAITING = 1_024;

  private final GuardedEnvironment world;
  private final List<Follower> followers = new CopyOnWriteArrayList<>();

  EventFeed(GuardedEnvironment world) {
    this.world = world;
  }

  /** Subscribes to future events, and returns an action that unsubscribes. */
  public Runnable follow(Consumer<RaftEvent> hears) {
    Follower follower = new Follower(hears);
    followers.add(follower);
    return () -> followers.remove(follower);
  }

  boolean isFollowed() {
    return !followers.isEmpty();
  }

  public void tell(RaftEvent.Kind kind, String text) {
    followers.forEach(follower -> follower.add(new RaftEvent(kind, text)));
  }

  private final class Follower {
    private final Consumer<RaftEvent> hears;
    private final ArrayDeque<RaftEvent> waiting = new ArrayDeque<>();
    private long missed;
    private boolean running;

    Follower(Consumer<RaftEvent> hears) {
      this.hears = hears;
    }

    void add(RaftEvent event) {
      synchronized (this) {
        waiting.add(event);
        if (waiting.size() > MOST_WAITING) {
          waiting.remove();
          missed++;
        }
        if (running) {
          return;
        }
        running = true;
      }
      world.executor(NodeEnvironment.Stage.CALLBACK).execute(this::drain);
    }

    private void drain() {
      for (RaftEvent next = next(); next != null; next = next()) {
        RaftEvent event = next;
        world.foreign().call("an event subscriber", () -> hears.accept(event));
      }
    }

    private synchronized @Nullable RaftEvent next() {
      long lost = missed;
      missed = 0;
      RaftEvent next =
          lost > 0 ? new RaftEvent(RaftEvent.Kind.MISSED, lost + " events") : waiting.poll();
      running = next != null;
      return next;
    }
  }
}
