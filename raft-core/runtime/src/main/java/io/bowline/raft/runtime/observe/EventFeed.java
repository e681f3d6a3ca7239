package io.bowline.raft.runtime.observe;

import io.bowline.raft.model.RaftEvent;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Delivers a node's events to its subscribers, in order, on the callback executor. A slow
/// subscriber loses its oldest events and receives a `MISSED` event instead. Thread-safe.
public final class EventFeed {
  private static final int MAX_QUEUED_EVENTS = 1_024;

  private final GuardedEnvironment environment;
  private final List<Subscriber> subscribers = new CopyOnWriteArrayList<>();

  EventFeed(GuardedEnvironment environment) {
    this.environment = environment;
  }

  /// Subscribes to future events, and returns an action that unsubscribes.
  public Runnable subscribe(Consumer<RaftEvent> listener) {
    Subscriber subscriber = new Subscriber(listener);
    subscribers.add(subscriber);
    return () -> subscribers.remove(subscriber);
  }

  boolean hasSubscribers() {
    return !subscribers.isEmpty();
  }

  public void publish(RaftEvent.Kind kind, String text) {
    subscribers.forEach(subscriber -> subscriber.add(new RaftEvent(kind, text)));
  }

  private final class Subscriber {
    private final Consumer<RaftEvent> listener;
    private final ArrayDeque<RaftEvent> waiting = new ArrayDeque<>();
    private long missed;
    private boolean running;

    Subscriber(Consumer<RaftEvent> listener) {
      this.listener = listener;
    }

    void add(RaftEvent event) {
      synchronized (this) {
        waiting.add(event);
        if (waiting.size() > MAX_QUEUED_EVENTS) {
          waiting.remove();
          missed++;
        }
        if (running) {
          return;
        }
        running = true;
      }
      environment.executor(NodeEnvironment.Stage.CALLBACK).execute(this::drain);
    }

    private void drain() {
      for (RaftEvent next = next(); next != null; next = next()) {
        RaftEvent event = next;
        environment.guard().call("an event subscriber", () -> listener.accept(event));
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
