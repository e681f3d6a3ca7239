package io.bowline.raft.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.InstantiationAwareBeanPostProcessor;
import org.springframework.beans.factory.support.AbstractBeanDefinition;

/// Keeps singletons from being constructed twice when an attempt to create them fails.
///
/// A bean that gets the client through a field is constructed before Spring finds that the node is
/// not ready, and its definition need not reveal that field. Spring would discard the instance,
/// with any port or thread that it has opened. This class makes the definition supply the same
/// instance, until Spring has initialized it. Thread-safe.
final class SingletonRetainer implements InstantiationAwareBeanPostProcessor {
  private final ConfigurableListableBeanFactory factory;

  /// For each retained bean, the steps that restore its definitions.
  private final Map<String, List<Runnable>> retained = new ConcurrentHashMap<>();

  private volatile boolean isAttempting = true;

  private SingletonRetainer(ConfigurableListableBeanFactory factory) {
    this.factory = factory;
  }

  /// Runs an attempt to create beans, and retains those that it constructs but cannot finish.
  static void during(ConfigurableListableBeanFactory factory, Runnable attempt) {
    SingletonRetainer retainer = new SingletonRetainer(factory);
    factory.addBeanPostProcessor(retainer);
    try {
      attempt.run();
    } finally {
      retainer.isAttempting = false;
    }
  }

  @Override
  public boolean postProcessAfterInstantiation(Object bean, String name) {
    if (isAttempting && factory.containsBeanDefinition(name)) {
      retained.computeIfAbsent(name, _ -> retain(bean, name));
    }
    return true;
  }

  private List<Runnable> retain(Object bean, String name) {
    // A failure makes Spring forget the constructor's arguments, which it must close after the
    // bean.
    List<String> arguments = List.of(factory.getDependenciesForBean(name));
    Supplier<Object> sameInstance =
        () -> {
          arguments.forEach(argument -> factory.registerDependentBean(argument, name));
          return bean;
        };
    List<Runnable> restore = new ArrayList<>();
    // Spring uses a cached copy of the definition, but may also copy the original again.
    for (BeanDefinition each :
        List.of(factory.getBeanDefinition(name), factory.getMergedBeanDefinition(name))) {
      if (each.isSingleton() && each instanceof AbstractBeanDefinition definition) {
        Supplier<?> original = definition.getInstanceSupplier();
        restore.add(() -> definition.setInstanceSupplier(original));
        definition.setInstanceSupplier(sameInstance);
      }
    }
    return restore;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    List<Runnable> restore = retained.remove(name);
    if (restore != null) {
      restore.forEach(Runnable::run);
    }
    return bean;
  }
}
