package io.bowline.raft.testkit.checks.calls;

import static io.bowline.raft.testkit.values.ValueText.difference;
import static io.bowline.raft.testkit.values.ValueText.printable;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.testkit.checks.CallingTest;
import io.bowline.raft.testkit.values.Fields;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Notices a request that its codec changes. No model can, because it sees decoded commands, as the
 * handlers do. A codec may normalize on purpose, so this warns once in a test, and never fails it.
 */
public final class CodecCheck {
  private static final Set<List<String>> WARNED_TESTS = ConcurrentHashMap.newKeySet();

  private final Consumer<String> onChange;

  /** The commands and queries whose codec has changed a request in this run. */
  private final Set<String> changed = new HashSet<>();

  /** The listener receives the first change that each codec makes. */
  CodecCheck(Consumer<String> onChange) {
    this.onChange = onChange;
  }

  /** Checks a command or a plain query, which the codec has encoded to these bytes. */
  <C> void onCommand(Codec<C> codec, C command, byte[] bytes) {
    check(
        command instanceof Command typed ? typed.type().name() : "",
        "",
        codec,
        command,
        () -> bytes);
  }

  /** Checks the request of a typed read or watch. */
  public <Q> void onRequest(QueryType<Q, ?> type, Q request) {
    String prefix = type.name() + " ";
    check(prefix, prefix, type.requests(), request, () -> type.requests().encode(request));
  }

  private <T> void check(
      String kind, String prefix, Codec<T> codec, T request, Supplier<byte[]> encoder) {
    String change;
    try {
      ByteBuffer bytes = ByteBuffer.wrap(encoder.get());
      T copy = codec.decode(bytes.asReadOnlyBuffer());
      if (changed.contains(kind)
          || isSame(request, copy)
          // If two decoded copies differ, their class cannot be compared.
          || !isSame(copy, codec.decode(bytes.asReadOnlyBuffer()))) {
        return;
      }
      change = "turns " + prefix + "'" + printable(request) + "' into '" + printable(copy) + "'";
      boolean isHidden = request.toString().equals(copy.toString());
      change += isHidden ? ", in a field that toString() omits" : difference(request, copy);
    } catch (Exception | Error unusable) {
      return; // A warning must not fail a test, whatever the codec or the request throws.
    }
    changed.add(kind);
    onChange.accept(change);
    String test = CallingTest.name();
    if (WARNED_TESTS.add(List.of(test, kind))) {
      System.err.println(
          ("WARNING: in " + test + ", a codec " + change)
              + ". Unless that is intended, fix the codec, because no model can detect the loss");
    }
  }

  private static boolean isSame(Object a, Object b) {
    return Objects.deepEquals(a, b) || Objects.equals(Fields.forEquals(a), Fields.forEquals(b));
  }
}
