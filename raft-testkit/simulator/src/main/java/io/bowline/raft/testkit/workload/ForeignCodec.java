package io.bowline.raft.testkit.workload;

import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.service.Seam;
import java.nio.ByteBuffer;

/// Wraps a codec so that the simulator can make its calls on one machine throw or interrupt their
/// thread.
public record ForeignCodec<T>(Codec<T> codec, ForeignCode foreign, Seam encodes, Seam decodes)
    implements Codec<T> {
  public static <T> ForeignCodec<T> ofCommands(Codec<T> codec, ForeignCode foreign) {
    return new ForeignCodec<>(codec, foreign, Seam.ENCODE_COMMAND, Seam.DECODE_COMMAND);
  }

  public static <T> ForeignCodec<T> ofReplies(Codec<T> codec, ForeignCode foreign) {
    return new ForeignCodec<>(codec, foreign, Seam.ENCODE_REPLY, Seam.DECODE_REPLY);
  }

  @Override
  public byte[] encode(T value) {
    foreign.called(encodes);
    return codec.encode(value);
  }

  @Override
  public T decode(ByteBuffer bytes) {
    foreign.called(decodes);
    return codec.decode(bytes);
  }
}
