package io.bowline.raft.spring;

import io.bowline.raft.RaftListener;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanCurrentlyInCreationException;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.AnnotationAwareOrderComparator;

/// Delivers a node's events to the application's [RaftListener] beans. Each bean receives them one
/// at a time and in order.
///
/// Early listeners are created before the node and receive events at once, because another bean may
/// wait for an event while it initializes. Late listeners depend on the node or the client, and
/// with `bowline.defer-events` all listeners are late. They are looked up after all singletons
/// exist, and their events wait until then. Thread-safe.
final class ListenerBeans implements SmartInitializingSingleton {
  /// The newest events describe the node best, so the oldest are dropped beyond this number.
  private static final int MAX_WAITING_EVENTS = 4096;

  private final ConfigurableListableBeanFactory factory;
  private final ArrayDeque<Consumer<RaftListener>> waiting = new ArrayDeque<>();

  private volatile List<RaftListener> early = List.of();

  /// All listeners. Null until the late ones have received the events that waited for them.
  private @Nullable List<RaftListener> listeners;

  ListenerBeans(ConfigurableListableBeanFactory factory) {
    this.factory = factory;
  }

  /// Creates the listeners that do not depend on the node. Called while the node is created.
  void createEarlyListeners() {
    SingletonRetainer.during(factory, this::findEarlyListeners);
  }

  private void findEarlyListeners() {
    try {
      early = allListeners();
      synchronized (waiting) {
        listeners = early;
      }
    } catch (BeanCreationException e) {
      if (!e.contains(BeanCurrentlyInCreationException.class)) {
        throw e;
      }
      // Unlike a provider, this lookup skips the beans that need a bean which is being created.
      early =
          factory.getBeansOfType(RaftListener.class, false, true).entrySet().stream()
              .filter(bean -> isAutowireCandidate(bean.getKey()))
              .map(Map.Entry::getValue)
              .sorted(AnnotationAwareOrderComparator.INSTANCE)
              .toList();
    }
  }

  private boolean isAutowireCandidate(String name) {
    return !factory.containsBeanDefinition(name)
        || factory.getBeanDefinition(name).isAutowireCandidate();
  }

  private List<RaftListener> allListeners() {
    return factory.getBeanProvider(RaftListener.class).orderedStream().toList();
  }

  @Override
  public void afterSingletonsInstantiated() {
    synchronized (waiting) {
      if (listeners != null) {
        return;
      }
    }
    List<RaftListener> beans = allListeners();
    // A listener may wait for the group, which must not hold up the application's start.
    Thread.ofPlatform()
        .daemon()
        .name("bowline-early-events")
        .start(() -> deliverWaitingEvents(beans));
  }

  @SuppressWarnings("ReferenceEquality") // compares identities
  private void deliverWaitingEvents(List<RaftListener> beans) {
    List<RaftListener> late =
        beans.stream().filter(bean -> early.stream().noneMatch(other -> other == bean)).toList();
    while (true) {
      Consumer<RaftListener> event;
      synchronized (waiting) {
        event = waiting.poll();
        if (event == null) {
          listeners = beans;
          return;
        }
      }
      deliver(event, late);
    }
  }

  /// Delivers or queues an event. The node calls this for one event at a time.
  void publish(Consumer<RaftListener> event) {
    List<RaftListener> beans;
    synchronized (waiting) {
      beans = listeners;
      if (beans == null) {
        if (waiting.size() == MAX_WAITING_EVENTS) {
          waiting.remove();
        }
        waiting.add(event);
        beans = early;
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
