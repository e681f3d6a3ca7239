package io.bowline.raft.testkit.network;

import io.bowline.raft.model.Payload;
import io.bowline.raft.model.TraceContext;
import io.bowline.raft.protocol.CorruptFrameException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.testkit.network.RecordCodec.TypeCodec;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Builds and caches the [TypeCodec] for each type by reflection.
final class ReflectiveCodecs {
  private static final MethodHandles.Lookup LOOKUP = MethodHandles.lookup();

  private final Map<Type, TypeCodec> known = new HashMap<>();

  ReflectiveCodecs() {
    known.put(long.class, new LongCodec());
    known.put(int.class, new IntCodec());
    known.put(boolean.class, new BooleanCodec());
    known.put(String.class, new StringCodec());
    known.put(Payload.class, new PayloadCodec());
    known.put(EntryBatch.class, new BatchCodec());
  }

  TypeCodec of(Type type) {
    TypeCodec found = known.get(type);
    if (found != null) {
      return found;
    }
    // Register a placeholder first, so that building the codec of a type that contains itself does
    // not recurse forever.
    ForwardReference placeholder = new ForwardReference();
    known.put(type, placeholder);
    TypeCodec made = make(type);
    placeholder.codec = made;
    known.put(type, made);
    return made;
  }

  private TypeCodec make(Type type) {
    if (type instanceof Class<?> raw && raw.isRecord()) {
      return recordCodec(raw);
    }
    if (type instanceof Class<?> raw && raw.isSealed()) {
      return new SealedCodec(raw);
    }
    if (type instanceof Class<?> raw && raw.isEnum()) {
      return new EnumCodec(List.of(raw.getEnumConstants()));
    }
    if (type instanceof ParameterizedType generic && generic.getRawType() == List.class) {
      return new ListCodec(of(generic.getActualTypeArguments()[0]));
    }
    throw new IllegalArgumentException(
        type.getTypeName()
            + " has no codec for the simulated network: add one to ReflectiveCodecs");
  }

  private TypeCodec recordCodec(Class<?> raw) {
    RecordComponent[] components = raw.getRecordComponents();
    Class<?>[] types =
        Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
    MethodHandle[] accessors = new MethodHandle[components.length];
    TypeCodec[] codecs = new TypeCodec[components.length];
    try {
      for (int i = 0; i < components.length; i++) {
        MethodType asObjects = MethodType.methodType(Object.class, Object.class);
        accessors[i] = LOOKUP.unreflect(components[i].getAccessor()).asType(asObjects);
        codecs[i] = codecOf(components[i]);
      }
      MethodHandle constructor =
          LOOKUP
              .unreflectConstructor(raw.getDeclaredConstructor(types))
              .asSpreader(Object[].class, types.length)
              .asType(MethodType.methodType(Object.class, Object[].class));
      return new ComponentsCodec(accessors, codecs, constructor);
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException(
          "cannot access the record components of " + raw.getName(), e);
    }
  }

  private TypeCodec codecOf(RecordComponent component) {
    if (component.getType() == TraceContext.class) {
      return new OmittedCodec();
    }
    TypeCodec codec = of(component.getGenericType());
    return component.getType().isPrimitive() ? codec : new NullableCodec(codec);
  }

  /// A codec that writes nothing and decodes to null. It is used for distributed-tracing contexts,
  /// so that a simulation sends the same bytes with and without tracing.
  private static final class OmittedCodec implements TypeCodec {
    @Override
    public void write(ByteWriter out, @Nullable Object value) {}

    @Override
    // Returning null is safe because the result is passed to a nullable record component.
    @SuppressWarnings("NullAway")
    public Object read(ByteReader in) {
      return null;
    }
  }

  private static final class ForwardReference implements TypeCodec {
    private @Nullable TypeCodec codec;

    private TypeCodec codec() {
      if (codec == null) {
        throw new IllegalStateException("codec used before its construction finished");
      }
      return codec;
    }

    @Override
    public void write(ByteWriter out, Object value) {
      codec().write(out, value);
    }

    @Override
    public Object read(ByteReader in) {
      return codec().read(in);
    }
  }

  private static final class ComponentsCodec implements TypeCodec {
    private final MethodHandle[] accessors;
    private final TypeCodec[] codecs;
    private final MethodHandle constructor;

    ComponentsCodec(MethodHandle[] accessors, TypeCodec[] codecs, MethodHandle constructor) {
      this.accessors = accessors;
      this.codecs = codecs;
      this.constructor = constructor;
    }

    @Override
    public void write(ByteWriter out, Object value) {
      try {
        for (int i = 0; i < codecs.length; i++) {
          codecs[i].write(out, (Object) accessors[i].invokeExact(value));
        }
      } catch (RuntimeException | Error e) {
        throw e;
      } catch (Throwable e) {
        throw new IllegalStateException(e);
      }
    }

    @Override
    public Object read(ByteReader in) {
      Object[] values = new Object[codecs.length];
      for (int i = 0; i < codecs.length; i++) {
        values[i] = codecs[i].read(in);
      }
      try {
        return (Object) constructor.invokeExact(values);
      } catch (RuntimeException | Error e) {
        throw e;
      } catch (Throwable e) {
        throw new IllegalStateException(e);
      }
    }
  }

  private final class SealedCodec implements TypeCodec {
    private final List<Class<?>> cases = new ArrayList<>();
    private final List<TypeCodec> codecs = new ArrayList<>();

    SealedCodec(Class<?> sealed) {
      // Sort, because javac lists implicit subclasses in the order in which it happens to compile
      // them, and a seed must give the same run in every build.
      Class<?>[] subclasses = sealed.getPermittedSubclasses();
      Arrays.sort(subclasses, Comparator.comparing(Class::getName));
      for (Class<?> permitted : subclasses) {
        cases.add(permitted);
        codecs.add(of(permitted));
      }
    }

    @Override
    public void write(ByteWriter out, Object value) {
      for (int i = 0; i < cases.size(); i++) {
        if (cases.get(i).isInstance(value)) {
          out.writeByte(i);
          codecs.get(i).write(out, value);
          return;
        }
      }
      throw new IllegalArgumentException(value + " is not an instance of any of " + cases);
    }

    @Override
    public Object read(ByteReader in) {
      int i = in.readByte();
      if (i < 0 || i >= codecs.size()) {
        throw new IllegalArgumentException(
            "cannot decode a sealed type: invalid subtype tag "
                + i
                + " for "
                + cases.size()
                + " subtypes");
      }
      return codecs.get(i).read(in);
    }
  }

  /// Encodes a possibly null component. The record's constructor decides whether null is valid.
  private static final class NullableCodec implements TypeCodec {
    private final TypeCodec codec;

    NullableCodec(TypeCodec codec) {
      this.codec = codec;
    }

    @Override
    public void write(ByteWriter out, @Nullable Object value) {
      out.writeByte(value == null ? 0 : 1);
      if (value != null) {
        codec.write(out, value);
      }
    }

    @Override
    // Returning null is safe because the record's constructor validates its components.
    @SuppressWarnings("NullAway")
    public Object read(ByteReader in) {
      return in.readByte() == 0 ? null : codec.read(in);
    }
  }

  private static final class ListCodec implements TypeCodec {
    private final TypeCodec element;

    ListCodec(TypeCodec element) {
      this.element = element;
    }

    @Override
    public void write(ByteWriter out, Object value) {
      List<?> list = (List<?>) value;
      out.writeInt(list.size());
      for (Object each : list) {
        element.write(out, each);
      }
    }

    @Override
    public Object read(ByteReader in) {
      int size = in.readInt();
      List<Object> list = new ArrayList<>(Math.clamp(size, 0, 64));
      for (int i = 0; i < size; i++) {
        list.add(element.read(in));
      }
      return List.copyOf(list);
    }
  }

  private static final class EnumCodec implements TypeCodec {
    private final List<?> constants;

    EnumCodec(List<?> constants) {
      this.constants = constants;
    }

    @Override
    public void write(ByteWriter out, Object value) {
      out.writeByte(constants.indexOf(value));
    }

    @Override
    public Object read(ByteReader in) {
      return constants.get(in.readByte());
    }
  }

  private static final class LongCodec implements TypeCodec {
    @Override
    public void write(ByteWriter out, Object value) {
      out.writeLong((Long) value);
    }

    @Override
    public Object read(ByteReader in) {
      return in.readLong();
    }
  }

  private static final class IntCodec implements TypeCodec {
    @Override
    public void write(ByteWriter out, Object value) {
      out.writeInt((Integer) value);
    }

    @Override
    public Object read(ByteReader in) {
      return in.readInt();
    }
  }

  private static final class BooleanCodec implements TypeCodec {
    @Override
    public void write(ByteWriter out, Object value) {
      out.writeByte((Boolean) value ? 1 : 0);
    }

    @Override
    public Object read(ByteReader in) {
      return in.readByte() != 0;
    }
  }

  private static final class StringCodec implements TypeCodec {
    @Override
    public void write(ByteWriter out, Object value) {
      byte[] utf8 = ((String) value).getBytes(StandardCharsets.UTF_8);
      out.writeInt(utf8.length);
      out.writeBytes(utf8, 0, utf8.length);
    }

    @Override
    public Object read(ByteReader in) {
      int length = in.readInt();
      return new String(in.bytes(), in.skip(length), length, StandardCharsets.UTF_8);
    }
  }

  private static final class PayloadCodec implements TypeCodec {
    @Override
    public void write(ByteWriter out, Object value) {
      Payload payload = (Payload) value;
      out.writeInt(payload.length());
      payload.writeTo(out::writeBytes);
    }

    @Override
    public Object read(ByteReader in) {
      int length = in.readInt();
      int from = in.skip(length);
      return Payload.of(Arrays.copyOfRange(in.bytes(), from, from + length));
    }
  }

  /// Copies entry frames unchanged and verifies their checksums on decoding, as a real transport
  /// does.
  private static final class BatchCodec implements TypeCodec {
    @Override
    public void write(ByteWriter out, Object value) {
      EntryBatch batch = (EntryBatch) value;
      out.writeInt(Math.toIntExact(batch.byteLength()));
      batch.writeTo(out::writeBytes);
    }

    @Override
    public Object read(ByteReader in) {
      int length = in.readInt();
      int from = in.skip(length);
      try {
        return EntryBatch.decode(in.bytes(), from, from + length);
      } catch (CorruptFrameException e) {
        throw new IllegalArgumentException(e);
      }
    }
  }
}
