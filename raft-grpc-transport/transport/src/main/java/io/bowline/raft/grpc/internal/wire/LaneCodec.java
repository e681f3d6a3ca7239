package io.bowline.raft.grpc.internal.wire;

import static io.bowline.raft.grpc.internal.wire.PeerBatchCodec.fieldLength;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.proto.ClientBatch;
import io.bowline.raft.grpc.proto.LaneControl;
import io.bowline.raft.grpc.proto.LaneFrame;
import java.io.IOException;
import java.util.List;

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

  /// Receives the frames of a message, in order.
  public interface Receiver {
    void onBatch(long lane, EncodedBatch batch) throws IOException;

    void onControl(long lane, LaneControl control) throws IOException;
  }

  private LaneCodec() {}

  private static int bytesTag(int field) {
    return PeerBatchCodec.tag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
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
    for (int i = 0; i < frames.size(); i++) {
      total += fieldLength(frames.get(i).length());
    }
    return new OutgoingMessage(total) {
      @Override
      void encode(CodedOutputStream out) throws IOException {
        for (int i = 0; i < frames.size(); i++) {
          Outgoing frame = frames.get(i);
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

  /// Decodes a message, but not the batches in it. Throws IOException at the first malformed frame.
  public static void decode(byte[] bytes, Receiver receiver) throws IOException {
    int maxFrames = bytes.length > MAX_JOINED_BYTES ? 1 : MAX_JOINED_BYTES / HEADER_BYTES;
    int frames = 0;
    CodedInputStream in = CodedInputStream.newInstance(bytes);
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == FRAME_TAG) {
        NetworkInputChecks.atMost("frames per message", ++frames, maxFrames);
        if (!decodeFrame(in, bytes, receiver)) {
          return;
        }
      } else {
        in.skipField(tag);
      }
    }
  }

  /// Returns false if the frame's batch was the rest of the message, and has taken over the reader.
  private static boolean decodeFrame(CodedInputStream in, byte[] bytes, Receiver receiver)
      throws IOException {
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
        if (start <= HEADER_BYTES
            && length == bytes.length - start
            && length == in.getBytesUntilLimit()) {
          receiver.onBatch(lane, new EncodedBatch(bytes, in));
          return false;
        }
        // Copy a batch that shares its message, so that a stalled lane retains only its own bytes.
        batch = EncodedBatch.of(in.readRawBytes(length));
      } else if (tag == CONTROL_TAG) {
        int length = in.readRawVarint32();
        NetworkInputChecks.atMost("lane control bytes", length, MAX_CONTROL_BYTES);
        control = LaneControl.parseFrom(in.readRawBytes(length));
      } else {
        in.skipField(tag);
      }
    }
    in.popLimit(limit);
    if (batch == null) {
      receiver.onControl(lane, control);
    } else {
      receiver.onBatch(lane, batch);
    }
    return true;
  }
}
