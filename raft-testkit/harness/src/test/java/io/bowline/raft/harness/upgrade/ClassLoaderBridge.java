package io.bowline.raft.harness.upgrade;

import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.transport.ClientHandshakes;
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
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Lets classes of one build call classes of another build in a different class loader.
///
/// Interfaces are proxied. Records are copied by component name, as in the wire protocol: unknown
/// components are skipped and missing components are zero. Entries are copied as bytes, which the
/// receiving build validates. Not thread-safe.
final class ClassLoaderBridge {
  /// Thrown when the receiving build cannot decode a batch of entries.
  private static final class UndecodableEntriesException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    UndecodableEntriesException(Throwable cause) {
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

  /// Maps each object to its copy or proxy in the other class loader, so that passing the same
  /// object twice yields the same counterpart.
  private final IdentityHashMap<Object, Object> counterparts = new IdentityHashMap<>();

  private final Map<Method, Method> methods = new HashMap<>();

  private final BiConsumer<List<Object>, String> onUndecodableEntries;

  /// Creates a bridge. The callback receives the arguments and error message of any call whose
  /// entries cannot be decoded.
  ClassLoaderBridge(BiConsumer<List<Object>, String> onUndecodableEntries) {
    this.onUndecodableEntries = onUndecodableEntries;
  }

  /// Returns a proxy that exposes an object from another build through this build's interface.
  <T> T as(Class<T> type, Object foreign) {
    return type.cast(forwarding(foreign, type));
  }

  private Object forwarding(Object target, Class<?> type) {
    if (type.isInstance(target)) {
      return target;
    }
    if (Proxy.isProxyClass(target.getClass())
        && Proxy.getInvocationHandler(target) instanceof ForwardingHandler home) {
      return home.target;
    }
    return counterparts.computeIfAbsent(
        target,
        of ->
            Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, new ForwardingHandler(of)));
  }

  private final class ForwardingHandler implements InvocationHandler {
    private final Object target;

    ForwardingHandler(Object target) {
      this.target = target;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // compares identities
    public @Nullable Object invoke(Object proxy, Method called, Object @Nullable [] arguments)
        throws Throwable {
      if (called.getName().equals("equals") && arguments != null) {
        return proxy == arguments[0];
      }
      if (called.isDefault() && Set.of("log", "blockedCalls").contains(called.getName())) {
        // A logger or detector cannot be copied, so the calling build uses its own.
        return InvocationHandler.invokeDefault(proxy, called, arguments);
      }
      ClassLoader targetLoader = Objects.requireNonNull(target.getClass().getClassLoader());
      Method method = methods.get(called);
      if (method == null) {
        method = counterpart(called, targetLoader);
        methods.put(called, method);
      }
      Class<?>[] types = method.getParameterTypes();
      @Nullable Object[] converted = new Object[types.length];
      try {
        for (int i = 0; arguments != null && i < types.length; i++) {
          converted[i] = convert(arguments[i], types[i], targetLoader);
        }
        ClassLoader callerLoader = Objects.requireNonNull(proxy.getClass().getClassLoader());
        return convert(method.invoke(target, converted), called.getReturnType(), callerLoader);
      } catch (InvocationTargetException e) {
        throw Objects.requireNonNull(e.getCause());
      } catch (UndecodableEntriesException e) {
        onUndecodableEntries.accept(Arrays.asList(arguments), String.valueOf(e.getMessage()));
        return null;
      }
    }
  }

  private static Method counterpart(Method method, ClassLoader targetLoader)
      throws ReflectiveOperationException {
    Class<?>[] types = method.getParameterTypes();
    for (int i = 0; i < types.length; i++) {
      types[i] = counterpart(types[i], targetLoader);
    }
    Method counterpart =
        counterpart(method.getDeclaringClass(), targetLoader).getMethod(method.getName(), types);
    counterpart.setAccessible(true);
    return counterpart;
  }

  private static Class<?> counterpart(Class<?> type, ClassLoader targetLoader)
      throws ClassNotFoundException {
    return isProjectClass(type) ? targetLoader.loadClass(type.getName()) : type;
  }

  private static boolean isProjectClass(Class<?> type) {
    return type.getName().startsWith(BuildClassLoader.PROJECT_PACKAGE_PREFIX);
  }

  private @Nullable Object convert(
      @Nullable Object value, Class<?> declared, ClassLoader targetLoader)
      throws ReflectiveOperationException {
    if (value instanceof List<?> list) {
      List<@Nullable Object> converted = new ArrayList<>();
      for (Object each : list) {
        converted.add(convert(each, Object.class, targetLoader));
      }
      return converted;
    }
    if (value instanceof Map<?, ?> map) {
      Map<@Nullable Object, @Nullable Object> converted = new LinkedHashMap<>();
      for (Map.Entry<?, ?> each : map.entrySet()) {
        converted.put(
            convert(each.getKey(), Object.class, targetLoader),
            convert(each.getValue(), Object.class, targetLoader));
      }
      return converted;
    }
    if (value != null && declared.isInterface() && !declared.isSealed()) {
      return forwarding(value, declared);
    }
    return value == null || !isProjectClass(value.getClass()) ? value : copy(value, targetLoader);
  }

  private Object copy(Object value, ClassLoader targetLoader) throws ReflectiveOperationException {
    if (value instanceof Enum<?> constant) {
      return counterpart(constant.getDeclaringClass(), targetLoader)
          .getField(constant.name())
          .get(null);
    }
    Class<?> type = counterpart(value.getClass(), targetLoader);
    if (type.isRecord()) {
      return copyRecord(value, type, targetLoader);
    } else if (type.getName().equals(EntryBatch.class.getName())) {
      return copyEntries(value, type);
    } else if (type.getName().equals(Payload.class.getName())) {
      byte[] bytes = bytes(value.getClass().getMethod("view").invoke(value));
      return type.getMethod("of", byte[].class).invoke(null, (Object) bytes);
      // ClientHandshakes holds handshake state that only the host that created it reads. The other
      // library version therefore gets an empty instance instead of a copy.
    } else if (type.getName().equals(ClientHandshakes.class.getName())) {
      counterparts.putIfAbsent(value, type.getConstructor().newInstance());
      return Objects.requireNonNull(counterparts.get(value));
    }
    throw new AssertionError("cannot copy " + type + " between builds: add a case to this method");
  }

  private Object copyRecord(Object value, Class<?> type, ClassLoader targetLoader)
      throws ReflectiveOperationException {
    Map<String, Method> sourceComponents = SHAPES.get(value.getClass()).components();
    Shape shape = SHAPES.get(type);
    List<@Nullable Object> components = new ArrayList<>();
    for (Method wanted : shape.components().values()) {
      Method known = sourceComponents.get(wanted.getName());
      components.add(
          known == null ? 0 : convert(known.invoke(value), wanted.getReturnType(), targetLoader));
    }
    return shape.constructor().newInstance(components.toArray());
  }

  private static Object copyEntries(Object batch, Class<?> type)
      throws ReflectiveOperationException {
    ByteArrayOutputStream frames = new ByteArrayOutputStream();
    int slices = (int) batch.getClass().getMethod("sliceCount").invoke(batch);
    for (int i = 0; i < slices; i++) {
      frames.writeBytes(bytes(batch.getClass().getMethod("slice", int.class).invoke(batch, i)));
    }
    try {
      return type.getMethod("decode", byte[].class, int.class, int.class)
          .invoke(null, frames.toByteArray(), 0, frames.size());
    } catch (InvocationTargetException e) {
      throw new UndecodableEntriesException(Objects.requireNonNull(e.getCause()));
    }
  }

  private static byte[] bytes(Object buffer) {
    byte[] bytes = new byte[((ByteBuffer) buffer).remaining()];
    ((ByteBuffer) buffer).get(bytes);
    return bytes;
  }
}
