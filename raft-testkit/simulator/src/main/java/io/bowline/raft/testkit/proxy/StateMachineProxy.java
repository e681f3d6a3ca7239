package io.bowline.raft.testkit.proxy;

import io.bowline.raft.StateMachine;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Combines a state machine and its wrappers into one object with the interfaces of them all. A
/// node discovers optional features with `instanceof`, so a plain wrapper would hide them.
public final class StateMachineProxy implements InvocationHandler {
  private static final Set<String> API_PACKAGES =
      Set.of("io.bowline.raft", "io.bowline.raft.runtime.call", "io.bowline.raft.testkit.service");

  private final List<?> layers;

  private StateMachineProxy(List<?> layers) {
    this.layers = layers;
  }

  /// Returns an object with every Bowline interface of the layers. Each call goes to the first
  /// layer that has the method's interface.
  ///
  /// @param outer the outermost wrapper. `T` must be an interface
  /// @param inner further wrappers, and then the wrapped state machine
  // The cast is safe because the proxy has the interfaces of the outer wrapper.
  @SuppressWarnings("unchecked")
  public static <T extends StateMachine<?, ?>> T of(T outer, Object... inner) {
    List<Object> layers = new ArrayList<>(List.of(inner));
    layers.add(0, outer);
    Set<Class<?>> interfaces = new LinkedHashSet<>();
    layers.forEach(layer -> addInterfaces(layer.getClass(), interfaces));
    return (T)
        Proxy.newProxyInstance(
            StateMachineProxy.class.getClassLoader(),
            interfaces.toArray(Class<?>[]::new),
            new StateMachineProxy(layers));
  }

  private static void addInterfaces(@Nullable Class<?> type, Set<Class<?>> found) {
    if (type == null) {
      return;
    }
    if (type.isInterface() && API_PACKAGES.contains(type.getPackageName())) {
      found.add(type);
    }
    addInterfaces(type.getSuperclass(), found);
    for (Class<?> parent : type.getInterfaces()) {
      addInterfaces(parent, found);
    }
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // A proxy equals only itself.
  public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    if (method.getName().equals("equals")) {
      return proxy == arguments[0];
    }
    int layer = 0;
    while (!method.getDeclaringClass().isInstance(layers.get(layer))) {
      layer++;
    }
    try {
      return method.invoke(layers.get(layer), arguments);
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
  }
}
