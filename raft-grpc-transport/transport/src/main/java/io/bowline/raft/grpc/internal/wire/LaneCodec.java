package io.bowline.raft.grpc.internal.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.proto.ClientBatch;
import io.bowline.raft.grpc.proto.LaneControl;
import io.bowline.raft.grpc.proto.LaneFrame;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Encodes and decodes the messages of a shared client stream, which consist of `LaneFrame`s.
public final class LaneCodec {
  /// Upper bound on the size of a frame, excluding its body.
  public static final int HEADER_BYTES = 32;

  /// Maximum size of a message with several frames. It bounds the work that one message causes.
  public static final int MAX_JOINED_BYTES = 64 << 10;

  private static final int MAX_CONTROL_BYTES = 16 << 10;
  private static final int FRAME_TAG = bytesTag(ClientBatch.FRAMES_FIELD_NUMBER);
  private static final int BATCH_TAG = bytesTag(LaneFrame.BATCH_FIELD_NUMBER);
  private static final int CONTROL_TAG = bytesTag(LaneFrame.CONTROL_FIELD_NUMBER);
  private static final int LANE_TAG =
      PeerBatchCodec.tag(LaneFrame.LANE_FIELD_NUMBER, WireFormat.WIRETYPE_VARINT);

  /// A frame to send. `onFlushed` runs after gRPC has written it to the socket.
  public record Outgoing(long lane, int tag, OutgoingMessage body, Runnable onFlushed) {
    private int length() {
      return 1 + CodedOutputStream.computeUInt64SizeNoTag(lane) + fieldLength(body.available());
    }
  }

  /// A received frame. It is a control frame if `batch` is null.
  public record Received(long lane, @Nullable EncodedBatch batch, LaneControl control) {}

  private LaneCodec() {}

  private static int bytesTag(int field) {
    return PeerBatchCodec.tag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
  }

  private static int fieldLength(int bodyBytes) {
    return 1 + CodedOutputStream.computeUInt32SizeNoTag(bodyBytes) + bodyBytes;
  }

  public static Outgoing batch(long lane, OutgoingMessage batch, Runnable onFlushed) {
    return new Outgoing(lane, BATCH_TAG, batch, onFlushed);
  }

  public static Outgoing control(long lane, LaneControl.Builder control, Runnable onFlushed) {
    return new Outgoing(lane, CONTROL_TAG, new OutgoingProtobuf(control.build()), onFlushed);
  }

  /// Wraps the frames in one message, which is encoded when gRPC writes it.
  public static OutgoingMessage encode(List<Outgoing> frames) {
    int total = 0;
    for (Outgoing frame : frames) {
      total += fieldLength(frame.length());
    }
    return new OutgoingMessage(total) {
      @Override
      void encode(CodedOutputStream out) throws IOException {
        for (Outgoing frame : frames) {
          out.writeUInt32NoTag(FRAME_TAG);
          out.writeUInt32NoTag(frame.length());
          out.writeUInt64(LaneFrame.LANE_FIELD_NUMBER, frame.lane());
          out.writeUInt32NoTag(frame.tag());
          out.writeUInt32NoTag(frame.body().available());
          frame.body().encode(out);
        }
      }
    };
  }

  /// Decodes a message, but not the batches in it. Throws IOException if it is malformed.
  public static List<Received> decode(byte[] bytes) throws IOException {
    int maxFrames = bytes.length > MAX_JOINED_BYTES ? 1 : MAX_JOINED_BYTES / HEADER_BYTES;
    List<Received> frames = new ArrayList<>();
    CodedInputStream in = CodedInputStream.newInstance(bytes);
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == FRAME_TAG) {
        NetworkInputChecks.atMost("frames per message", frames.size() + 1L, maxFrames);
        frames.add(frame(in, bytes));
      } else {
        in.skipField(tag);
      }
    }
    return frames;
  }

  private static Received frame(CodedInputStream in, byte[] bytes) throws IOException {
    int limit = in.pushLimit(in.readRawVarint32());
    long lane = 0;
    EncodedBatch batch = null;
    LaneControl control = LaneControl.getDefaultInstance();
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == LANE_TAG) {
        lane = in.readUInt64();
      } else if (tag == BATCH_TAG) {
        int length = in.readRawVarint32();
        int start = in.getTotalBytesRead();
        in.skipRawBytes(length);
        // Copy a batch that shares its message, so that a stalled lane retains only its own bytes.
        batch =
            bytes.length - length <= HEADER_BYTES
                ? new EncodedBatch(bytes, start, length)
                : EncodedBatch.of(Arrays.copyOfRange(bytes, start, start + length));
      } else if (tag == CONTROL_TAG) {
        int length = in.readRawVarint32();
        NetworkInputChecks.atMost("lane control bytes", length, MAX_CONTROL_BYTES);
        control = LaneControl.parseFrom(in.readRawBytes(length));
      } else {
        in.skipField(tag);
      }
    }
    in.popLimit(limit);
    return new Received(lane, batch, control);
  }
}
