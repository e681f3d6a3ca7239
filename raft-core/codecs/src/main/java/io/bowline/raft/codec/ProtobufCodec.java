package io.bowline.raft.codec;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Objects;

/// Encodes protobuf messages. Thread-safe.
///
/// [#encode] writes map fields in key order, because every replica must encode a reply to the same
/// bytes. [#decode] accepts 100 levels of nesting, and tables and replies may have 1,000. For
/// snapshots, use [#snapshotOf] and [#read] instead.
///
/// @param <T> the generated message class
public final class ProtobufCodec<T extends MessageLite> implements Codec<T> {
  /// Bounds the stack that the recursive parser needs.
  private static final int MAX_STORED_DEPTH = 1000;

  private final Parser<T> parser;
  private final SnapshotChecker checker = new SnapshotChecker();

  private ProtobufCodec(Parser<T> parser) {
    this.parser = parser;
  }

  /// Returns a codec for one message class, as in `ProtobufCodec.of(Order.parser())`.
  public static <T extends MessageLite> ProtobufCodec<T> of(Parser<T> parser) {
    return new ProtobufCodec<>(Objects.requireNonNull(parser, "parser"));
  }

  @Override
  public byte[] encode(T value) {
    byte[] bytes = new byte[value.getSerializedSize()];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    out.useDeterministicSerialization();
    try {
      value.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes;
  }

  @Override
  public T decode(ByteBuffer bytes) {
    try {
      return parser.parseFrom(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public Codec<T> forStorage() {
    return Codec.of(
        this::encode,
        bytes -> {
          try {
            return readStored(CodedInputStream.newInstance(bytes));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  /// Returns a snapshot of a message, for `Snapshottable.snapshot`. Map fields keep their iteration
  /// order. The snapshot is [isolated][StateSnapshot#isIsolated], because a message is immutable.
  ///
  /// The snapshot is read back. If it is unreadable or differs from the state, `writeTo` throws an
  /// [IOException], and the node keeps its log. The check needs memory for the bytes and for
  /// another copy of the message. If the heap is too small for that, the snapshot is accepted with
  /// a warning.
  ///
  /// @param state the state, with at most 1,000 levels of nesting
  /// @return the snapshot
  public StateSnapshot snapshotOf(T state) {
    return StateSnapshot.isolated(
        checker.checking(
            state::writeTo,
            (written, _) ->
                state.equals(read(written))
                    ? null
                    : "the protobuf snapshot would not restore the state. Remove extensions from the"
                        + " message, and strings with an unpaired surrogate"));
  }

  /// Reads a snapshot, for `Snapshottable.restore`. Leaves the stream open.
  ///
  /// @param in the output of [#snapshotOf] or [#encode]
  /// @return the message
  /// @throws IOException if the stream fails, or does not hold a valid message
  public T read(InputStream in) throws IOException {
    return readStored(CodedInputStream.newInstance(in));
  }

  private T readStored(CodedInputStream coded) throws IOException {
    coded.setRecursionLimit(MAX_STORED_DEPTH);
    try {
      T state = parser.parseFrom(coded);
      coded.checkLastTagWas(0);
      return state;
    } catch (InvalidProtocolBufferException e) {
      throw e.unwrapIOException();
    }
  }
}
