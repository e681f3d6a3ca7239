package io.bowline.raft.testkit.upgrade;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.Payload;
import io.bowline.raft.transport.Greetings;
import java.io.ByteArrayOutputStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.lang.reflect.RecordComponent;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets classes of one build call classes of another build in a different class loader.
 *
 * <p>Interfaces are proxied. Records are copied by component name, as in the wire protocol: unknown
 * components are skipped and missing components are zero. Entries are copied as bytes, which the
 * receiving build validates. Not thread-safe.
 */
final class Bridge {
  /** Thrown when the receiving build cannot decode a batch of entries. */
  private static final class NotUnderstood extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NotUnderstood(Throwable cause) {
      super(cause.getMessage(), cause);
    }
  }

  private record Shape(Map<String, Method> components, Constructor<?> constructor) {}

  private static final ClassValue<Shape> SHAPES =
      new ClassValue<>() {
        @Override
        protected Shape computeValue(Class<?> type) {
          Map<String, Method> components = new LinkedHashMap<>();
          for (RecordComponent component : type.getRecordComponents()) {
            components.put(component.getName(), component.getAccessor());
          }
          try {
            Class<?>[] types =
                components.values().stream().map(Method::getReturnType).toArray(Class<?>[]::new);
            return new Shape(components, type.getDeclaredConstructor(types));
          } catch (NoSuchMethodException e) {
            throw new LinkageError(type + " has no canonical constructor", e);
          }
        }
      };

  /** Maps an object to its counterpart in the other build, to preserve identity across calls. */
  private final IdentityHashMap<Object, Object> twins = new IdentityHashMap<>();

  private final Map<Method, Method> methods = new HashMap<>();

  private final BiConsumer<List<Object>, String> notUnderstood;

  /**
   * Creates a bridge. The callback receives the arguments and error message of any call whose
   * entries cannot be decoded.
   */
  Bridge(BiConsumer<List<Object>, String> notUnderstood) {
    this.notUnderstood = notUnderstood;
  }

  /** Returns a proxy that exposes an object from another build through this build's interface. */
  <T> T as(Class<T> type, Object foreign) {
    return type.cast(forwarding(foreign, type));
  }

  private Object forwarding(Object target, Class<?> type) {
    if (type.isInstance(target)) {
      return target;
    }
    if (Proxy.isProxyClass(target.getClass())
        && Proxy.getInvocationHandler(target) instanceof Forward home) {
      return home.target;
    }
    return twins.computeIfAbsent(
        target,
        of ->
            Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, new Forward(of)));
  }

  private final class Forward implements InvocationHandler {
    private final Object target;

    Forward(Object target) {
      this.target = target;
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method called, Object @Nullable [] arguments)
        throws Throwable {
      if (called.getName().equals("equals") && arguments != null) {
        return proxy == arguments[0];
      }
      ClassLoader there = Objects.requireNonNull(target.getClass().getClassLoader());
      Method method = methods.get(called);
      if (method == null) {
        method = twin(called, there);
        methods.put(called, method);
      }
      Class<?>[] types = method.getParameterTypes();
      @Nullable Object[] crossed = new Object[types.length];
      try {
        for (int i = 0; arguments != null && i < types.length; i++) {
          crossed[i] = cross(arguments[i], types[i], there);
        }
        ClassLoader here = Objects.requireNonNull(proxy.getClass().getClassLoader());
        return cross(method.invoke(target, crossed), called.getReturnType(), here);
      } catch (InvocationTargetException e) {
        throw Objects.requireNonNull(e.getCause());
      } catch (NotUnderstood e) {
        notUnderstood.accept(Arrays.asList(arguments), String.valueOf(e.getMessage()));
        return null;
      }
    }
  }

  private static Method twin(Method method, ClassLoader there) throws ReflectiveOperationException {
    Class<?>[] types = method.getParameterTypes();
    for (int i = 0; i < types.length; i++) {
      types[i] = twin(types[i], there);
    }
    Method twin = twin(method.getDeclaringClass(), there).getMethod(method.getName(), types);
    twin.setAccessible(true);
    return twin;
  }

  private static Class<?> twin(Class<?> type, ClassLoader there) throws ClassNotFoundException {
    return isOurs(type) ? there.loadClass(type.getName()) : type;
  }

  private static boolean isOurs(Class<?> type) {
    return type.getName().startsWith(Build.OURS);
  }

  private @Nullable Object cross(@Nullable Object value, Class<?> declared, ClassLoader there)
      throws ReflectiveOperationException {
    if (value instanceof List<?> list) {
      List<@Nullable Object> crossed = new ArrayList<>();
      for (Object each : list) {
        crossed.add(cross(each, Object.class, there));
      }
      return crossed;
    }
    if (value instanceof Map<?, ?> map) {
      Map<@Nullable Object, @Nullable Object> crossed = new LinkedHashMap<>();
      for (Map.Entry<?, ?> each : map.entrySet()) {
        crossed.put(
            cross(each.getKey(), Object.class, there), cross(each.getValue(), Object.class, there));
      }
      return crossed;
    }
    if (value != null && declared.isInterface() && !declared.isSealed()) {
      return forwarding(value, declared);
    }
    return value == null || !isOurs(value.getClass()) ? value : copy(value, there);
  }

  private Object copy(Object value, ClassLoader there) throws ReflectiveOperationException {
    if (value instanceof Enum<?> constant) {
      return twin(constant.getDeclaringClass(), there).getField(constant.name()).get(null);
    }
    Class<?> type = twin(value.getClass(), there);
    if (type.isRecord()) {
      return record(value, type, there);
    } else if (type.getName().equals(EntryBatch.class.getName())) {
      return entries(value, type);
    } else if (type.getName().equals(Payload.class.getName())) {
      byte[] bytes = bytes(value.getClass().getMethod("view").invoke(value));
      return type.getMethod("of", byte[].class).invoke(null, (Object) bytes);
    } else if (type.getName().equals(Greetings.class.getName())) { // Opaque outside its host.
      twins.putIfAbsent(value, type.getConstructor().newInstance());
      return Objects.requireNonNull(twins.get(value));
    }
    throw new AssertionError("cannot copy " + type + " between builds: add a case to this method");
  }

  private Object record(Object value, Class<?> type, ClassLoader there)
      throws ReflectiveOperationException {
    Map<String, Method> said = SHAPES.get(value.getClass()).components();
    Shape shape = SHAPES.get(type);
    List<@Nullable Object> components = new ArrayList<>();
    for (Method wanted : shape.components().values()) {
      Method known = said.get(wanted.getName());
      components.add(known == null ? 0 : cross(known.invoke(value), wanted.getReturnType(), there));
    }
    return shape.constructor().newInstance(components.toArray());
  }

  private static Object entries(Object batch, Class<?> type) throws ReflectiveOperationException {
    ByteArrayOutputStream frames = new ByteArrayOutputStream();
    int slices = (int) batch.getClass().getMethod("sliceCount").invoke(batch);
    for (int i = 0; i < slices; i++) {
      frames.writeBytes(bytes(batch.getClass().getMethod("slice", int.class).invoke(batch, i)));
    }
    try {
      return type.getMethod("decode", byte[].class, int.class, int.class)
          .invoke(null, frames.toByteArray(), 0, frames.size());
    } catch (InvocationTargetException e) {
      throw new NotUnderstood(Objects.requireNonNull(e.getCause()));
    }
  }

  private static byte[] bytes(Object buffer) {
    byte[] bytes = new byte[((ByteBuffer) buffer).remaining()];
    ((ByteBuffer) buffer).get(bytes);
    return bytes;
  }
}
