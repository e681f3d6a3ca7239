package io.bowline.raft.host.request;

import io.bowline.raft.model.Codec;
import io.bowline.raft.threads.QueryHeapGuard;
import io.bowline.raft.validation.ImmutableValues;
import java.nio.ByteBuffer;

/// Copies the replies that a caller in this process would otherwise share with the state machine.
/// That caller could change the state of one replica, or see a later command's change. Immutable.
///
/// @param hasTables whether the state is in tables, whose every read decodes a new object
public record LocalReplyCopier(boolean hasTables) {
  public boolean mustCopy(Object reply) {
    return !hasTables && !ImmutableValues.isImmutable(reply);
  }

  /// Returns a query's reply or its copy. Call it before the state can change again.
  public <A> A copyIfMutable(A reply, Codec<A> codec) {
    if (!mustCopy(reply)) {
      return reply;
    }
    byte[] bytes = QueryHeapGuard.encodeReply(() -> codec.encode(reply));
    return codec.decode(ByteBuffer.wrap(bytes).asReadOnlyBuffer());
  }
}
