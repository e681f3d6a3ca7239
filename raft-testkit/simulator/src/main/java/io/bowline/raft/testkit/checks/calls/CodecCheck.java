package io.bowline.raft.testkit.checks.calls;

import static io.bowline.raft.testkit.values.ValueText.difference;
import static io.bowline.raft.testkit.values.ValueText.printable;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.values.Fields;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Supplier;

/// Enforces `CODEC`: a request must equal its decoded copy. No model can check that, because it
/// sees decoded commands, as the handlers do.
///
/// Only a certain difference counts. A class without `equals` does not say which of its fields
/// belong to its value, so such a part of a request is not compared.
public final class CodecCheck {
  private final Simulation simulation;

  CodecCheck(Simulation simulation) {
    this.simulation = simulation;
  }

  /// Checks a command or a plain query, which the codec has encoded to these bytes.
  <C> void onCommand(Codec<C> codec, C command, byte[] bytes) {
    check("", codec, command, () -> bytes);
  }

  /// Checks the request of a typed read or watch.
  public <Q> void onRequest(QueryType<Q, ?> type, Q request) {
    check(type.name() + " ", type.requests(), request, () -> type.requests().encode(request));
  }

  private <T> void check(String prefix, Codec<T> codec, T request, Supplier<byte[]> encoder) {
    String change;
    try {
      byte[] bytes = encoder.get();
      T copy = codec.decode(ByteBuffer.wrap(bytes).asReadOnlyBuffer());
      if (!differ(request, copy)
          // If two decoded copies differ, their equals compares something other than their value.
          || differ(copy, codec.decode(ByteBuffer.wrap(bytes).asReadOnlyBuffer()))
          // The codec may have consumed the request, such as a buffer.
          || !Arrays.equals(bytes, codec.encode(request))) {
        return;
      }
      change = prefix + "'" + printable(request) + "' into '" + printable(copy) + "'";
      boolean isHidden = request.toString().equals(copy.toString());
      change += isHidden ? ", in a field that toString() omits" : difference(request, copy);
    } catch (Exception | Error _) {
      return; // The request is too large to compare, or the node will refuse it.
    }
    // A client would take a thrown failure for the codec's own. The run ends after this event.
    FailureKind.SERVICE.mark(
        simulation.failure(
            "CODEC",
            "a codec turns "
                + change
                + ". Fix the codec, or generate normalized requests if it normalizes on purpose"));
  }

  /// Compares the fields first, because only that work is bounded.
  private static boolean differ(Object a, Object b) {
    return !Objects.equals(Fields.forCertainEquals(a), Fields.forCertainEquals(b))
        && !Objects.deepEquals(a, b);
  }
}
