package io.bowline.raft.spring;

import io.bowline.raft.RaftListener;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;

/**
 * Delivers a node's events to the application's {@link RaftListener} beans, one at a time and in
 * order.
 *
 * <p>The beans are looked up after all singletons exist, so that they may depend on the node or the
 * client. Earlier events wait until then. Thread-safe.
 */
final class ListenerBeans implements SmartInitializingSingleton {
  /** The newest events describe the node best, so the oldest are dropped beyond this number. */
  private static final int MAX_WAITING_EVENTS = 4096;

  private final ObjectProvider<RaftListener> provider;
  private final ArrayDeque<Consumer<RaftListener>> waiting = new ArrayDeque<>();

  /** Null until the beans exist and have received the events that waited for them. */
  private @Nullable List<RaftListener> listeners;

  ListenerBeans(ObjectProvider<RaftListener> provider) {
    this.provider = provider;
  }

  @Override
  public void afterSingletonsInstantiated() {
    List<RaftListener> beans = provider.orderedStream().toList();
    // A listener may wait for the group, which must not hold up the application's start.
    Thread catchUp = new Thread(() -> deliverWaitingEvents(beans), "bowline-early-events");
    catchUp.setDaemon(true);
    catchUp.start();
  }

  private void deliverWaitingEvents(List<RaftListener> beans) {
    while (true) {
      Consumer<RaftListener> event;
      synchronized (waiting) {
        event = waiting.poll();
        if (event == null) {
          listeners = beans;
          return;
        }
      }
      deliver(event, beans);
    }
  }

  /** Delivers or queues an event. The node calls this for one event at a time. */
  void publish(Consumer<RaftListener> event) {
    List<RaftListener> beans;
    synchronized (waiting) {
      beans = listeners;
      if (beans == null) {
        if (waiting.size() == MAX_WAITING_EVENTS) {
          waiting.remove();
        }
        waiting.add(event);
        return;
      }
    }
    deliver(event, beans);
  }

  private static void deliver(Consumer<RaftListener> event, List<RaftListener> beans) {
    for (RaftListener bean : beans) {
      try {
        event.accept(bean);
      } catch (Throwable e) { // the thread for early events must survive, or all later ones wait
        LoggerFactory.getLogger(ListenerBeans.class)
            .warn("a RaftListener threw an exception; the node keeps running", e);
      }
    }
  }
}
