package io.bowline.raft.testkit.checks.calls;

import static io.bowline.raft.testkit.values.ValueText.printable;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.testkit.checks.CallingTest;
import io.bowline.raft.testkit.values.Fields;
import io.bowline.raft.testkit.values.ValueText;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Notices a request that its codec changes. No model can, because it sees decoded commands, as the
 * handlers do. A codec may normalize on purpose, so this warns once in a test, and never fails it.
 */
public final class CodecCheck {
  private static final Set<List<String>> WARNED_TESTS = ConcurrentHashMap.newKeySet();

  private final Consumer<String> onChange;

  /** The codecs that have changed a request in this run, by the class of their requests. */
  private final Set<String> changing = new HashSet<>();

  /** The listener receives the first change that each codec makes. */
  CodecCheck(Consumer<String> onChange) {
    this.onChange = onChange;
  }

  /** Checks a command or a plain query, which the codec has encoded to these bytes. */
  <C> void onCommand(Codec<C> codec, C command, byte[] bytes) {
    Object typed = command instanceof Command own ? own.request(own.type()) : null;
    check(typed == null ? "" : typed.getClass().getName(), "", codec, command, () -> bytes);
  }

  /** Checks the request of a typed read or watch. */
  public <Q> void onRequest(QueryType<Q, ?> type, Q request) {
    Codec<Q> codec = type.requests();
    check(
        request.getClass().getName(),
        type.name() + " ",
        codec,
        request,
        () -> codec.encode(request));
  }

  private <T> void check(
      String kind, String prefix, Codec<T> codec, T request, Supplier<byte[]> encoder) {
    String change;
    try {
      change = changing.contains(kind) ? null : findChange(prefix, codec, request, encoder.get());
    } catch (Exception | Error unusable) {
      return; // A warning must not fail a test, whatever the codec or the request throws.
    }
    if (change != null) {
      changing.add(kind);
      onChange.accept(change);
      String test = CallingTest.name();
      if (WARNED_TESTS.add(List.of(test, kind))) {
        System.err.println(
            ("WARNING: in " + test + ", a codec " + change)
                + ". Unless that is intended, fix the codec, because no model can detect the loss");
      }
    }
  }

  private static <T> @Nullable String findChange(
      String prefix, Codec<T> codec, T request, byte[] bytes) {
    T copy = codec.decode(ByteBuffer.wrap(bytes).asReadOnlyBuffer());
    if (Objects.deepEquals(request, copy)) {
      return null;
    }
    // A part that differs between two decoded copies cannot be compared.
    T control = codec.decode(ByteBuffer.wrap(bytes).asReadOnlyBuffer());
    Map<String, ?> before = Fields.of(request).byPath();
    Map<String, ?> after = Fields.of(copy).byPath();
    Map<String, ?> again = Fields.of(control).byPath();
    Set<String> paths = new LinkedHashSet<>(before.keySet());
    paths.addAll(after.keySet());
    paths.removeIf(path -> Objects.equals(before.get(path), after.get(path)));
    paths.removeIf(path -> !Objects.equals(again.get(path), after.get(path)));
    if (paths.isEmpty() || !after.keySet().equals(again.keySet())) {
      return null;
    }
    boolean hasText = request instanceof byte[] || Fields.of(request).hasText();
    Object from = hasText ? request : before;
    Object to = hasText ? copy : after;
    String path = paths.iterator().next();
    return ("turns " + prefix + "'" + printable(from) + "' into '" + printable(to) + "'")
        + (path.contains(".") ? ", first at " + printable(path) : "")
        + ValueText.difference(from, to);
  }
}
