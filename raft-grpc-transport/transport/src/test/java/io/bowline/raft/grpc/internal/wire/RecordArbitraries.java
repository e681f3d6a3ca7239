package io.bowline.raft.grpc.internal.wire;

import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.HandshakeMessage;
import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;

/// Generates arbitrary records and sealed interface cases by reflection, so that new cases are
/// covered automatically. Numbers span their whole valid range.
final class RecordArbitraries {
  private static final Arbitrary<String> NAMES =
      Arbitraries.strings()
          .withChars("abcXYZ019._-")
          .ofMinLength(1)
          .ofMaxLength(62)
          .map(n -> "n" + n);

  private static final Membership RECORD =
      Membership.of(
          Member.voter(NodeId.of("n1"), "a:1").withIncarnation(new Incarnation(1, -1)),
          Member.voter(NodeId.of("n2"), "b:2").withIncarnation(new Incarnation(-2, 2)));

  private RecordArbitraries() {}

  static <T> Arbitrary<T> of(Class<T> type) {
    return any(type).map(type::cast);
  }

  private static Arbitrary<?> any(Type type) {
    if (type instanceof ParameterizedType list && list.getRawType() == List.class) {
      return any(list.getActualTypeArguments()[0]).list().ofMaxSize(64);
    }
    Class<?> raw = (Class<?>) type;
    if (raw == long.class) {
      return Arbitraries.longs().between(0, NetworkInputChecks.MAX_NUMBER);
    } else if (raw == int.class) {
      return Arbitraries.integers().between(0, Integer.MAX_VALUE);
    } else if (raw == boolean.class) {
      return Arbitraries.of(true, false);
    } else if (raw == String.class) {
      return Arbitraries.strings()
          .ofMinLength(1)
          .ofMaxLength(100)
          .map(NetworkInputChecks::sanitize);
    } else if (raw == NodeId.class) {
      return NAMES.map(NodeId::of);
    } else if (raw == GroupId.class) {
      return NAMES.map(GroupId::of);
    } else if (raw == ClusterId.class) {
      return NAMES.map(ClusterId::of);
    } else if (raw == Payload.class) {
      return bytes().map(Payload::of);
    } else if (raw == EntryBatch.class) {
      return batch();
    } else if (raw == Founding.class) {
      return Arbitraries.of(
          Founding.FRESH,
          Founding.JOINING,
          Founding.rejoining(RECORD),
          Founding.written(RECORD),
          Founding.complete(RECORD));
    } else if (raw == BootId.class) {
      return Combinators.combine(positiveNumbers(), Arbitraries.longs()).as(BootId::new);
    } else if (raw == ReadMode.AtMostOld.class) {
      return Arbitraries.longs()
          .between(1, Duration.ofDays(365).toNanos())
          .map(ReadMode.AtMostOld::new);
    } else if (raw == Packet.Handshake.class) {
      return Combinators.combine(
              Arbitraries.integers().between(1, NetworkInputChecks.MAX_GROUPS),
              any(HandshakeMessage.class))
          .as((number, handshake) -> new Packet.Handshake(number, (HandshakeMessage) handshake));
    } else if (raw == Message.AppendEntries.class) {
      return append();
    } else if (raw == Refusal.Invalid.Kind.class) {
      return Arbitraries.just(Refusal.Invalid.Kind.REFUSED); // Only a caller sets another kind.
    } else if (raw.isSealed()) {
      return Arbitraries.oneOf(
          Arrays.stream(raw.getPermittedSubclasses()).map(RecordArbitraries::any).toList());
    } else if (raw.isRecord()) {
      return record(raw);
    }
    throw new AssertionError("no generator for " + raw + ": add one to RecordArbitraries");
  }

  private static Arbitrary<Long> positiveNumbers() {
    return Arbitraries.longs().between(1, NetworkInputChecks.MAX_NUMBER);
  }

  /// Generates AppendEntries whose entry terms and previous term do not exceed the message's term.
  private static Arbitrary<Message.AppendEntries> append() {
    return Combinators.combine(
            NAMES.map(NodeId::of),
            Arbitraries.longs().between(1L << 40, NetworkInputChecks.MAX_NUMBER),
            Arbitraries.integers().between(0, Integer.MAX_VALUE),
            Arbitraries.longs().between(0, 1L << 40),
            batch(),
            positiveNumbers())
        .as((from, term, replication, before, entries, commit) ->
            new Message.AppendEntries(
                from, term, replication, new EntryId(before, before), entries, commit));
  }

  private static Arbitrary<byte[]> bytes() {
    return Arbitraries.bytes().array(byte[].class).ofMaxSize(300);
  }

  private static Arbitrary<?> record(Class<?> type) {
    List<Arbitrary<Object>> values = new ArrayList<>();
    List<Class<?>> types = new ArrayList<>();
    for (RecordComponent component : type.getRecordComponents()) {
      boolean isNumber =
          HandshakeMessage.class.isAssignableFrom(type)
              && List.of("number", "index").contains(component.getName());
      Arbitrary<?> value = isNumber ? positiveNumbers() : any(component.getGenericType());
      values.add(value.asGeneric());
      types.add(component.getType());
    }
    if (values.isEmpty()) {
      return Arbitraries.just(make(type, types, List.of()));
    }
    return Combinators.combine(values).as(arguments -> make(type, types, arguments));
  }

  private static Object make(Class<?> type, List<Class<?>> types, List<?> arguments) {
    try {
      Constructor<?> constructor = type.getDeclaredConstructor(types.toArray(new Class<?>[0]));
      constructor.setAccessible(true);
      return constructor.newInstance(arguments.toArray());
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot instantiate " + type, e);
    }
  }

  /// Generates batches of up to 20 entries, some of them joined from several slices.
  private static Arbitrary<EntryBatch> batch() {
    Arbitrary<EntryBatch> some =
        Combinators.combine(
                bytes().list().ofMinSize(1).ofMaxSize(20),
                Arbitraries.longs().between(1, 1L << 40),
                Arbitraries.longs().between(1, 1L << 40))
            .as(RecordArbitraries::batch);
    Arbitrary<EntryBatch> joined =
        some.filter(batch -> batch.count() > 2)
            .map(batch ->
                EntryBatch.join(
                    List.of(
                        batch.range(batch.firstIndex(), batch.firstIndex()),
                        batch.range(batch.firstIndex() + 1, batch.lastIndex()))));
    return Arbitraries.oneOf(Arbitraries.just(EntryBatch.EMPTY), some, joined);
  }

  private static EntryBatch batch(List<byte[]> payloads, long first, long term) {
    long total = payloads.stream().mapToLong(p -> p.length).sum();
    EntryBatch.Builder builder =
        EntryBatch.builder(new EntryId(first, term), payloads.size(), total, 17);
    payloads.forEach(payload -> builder.add(EntryType.COMMAND, payload));
    return builder.build();
  }
}
