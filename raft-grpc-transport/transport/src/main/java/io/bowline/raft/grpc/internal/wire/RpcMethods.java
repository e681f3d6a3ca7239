package io.bowline.raft.grpc.internal.wire;

import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/// Method descriptors for the streams in `raft.proto` and `admin.proto`. They send an
/// [OutgoingMessage] and receive a raw byte array, so that decoders can slice the array and
/// malformed messages fail in Bowline's callbacks instead of inside gRPC.
public final class RpcMethods {
  public static final String PEER = "bowline.raft.v1.Peer";
  public static final String CLIENT = "bowline.raft.v1.Client";
  public static final String REQUESTS = "Requests";
  public static final String ADMIN = "bowline.raft.v1.Admin";
  public static final String ASK = "Ask";

  private static final MethodDescriptor.Marshaller<OutgoingMessage> OUT =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(OutgoingMessage value) {
          return value;
        }

        @Override
        public OutgoingMessage parse(InputStream stream) {
          throw new UnsupportedOperationException("this marshaller is write-only");
        }
      };

  private static final MethodDescriptor.Marshaller<byte[]> IN =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] value) {
          throw new UnsupportedOperationException("this marshaller is read-only");
        }

        @Override
        public byte[] parse(InputStream stream) {
          try {
            return read(stream);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }
      };

  private RpcMethods() {}

  /// Returns the client-side descriptor.
  public static MethodDescriptor<OutgoingMessage, byte[]> clientMethod(String service, String rpc) {
    return describe(service, rpc, OUT, IN);
  }

  /// Returns the server-side descriptor.
  public static MethodDescriptor<byte[], OutgoingMessage> serverMethod(String service, String rpc) {
    return describe(service, rpc, IN, OUT);
  }

  private static <A, B> MethodDescriptor<A, B> describe(
      String service,
      String rpc,
      MethodDescriptor.Marshaller<A> requests,
      MethodDescriptor.Marshaller<B> responses) {
    return MethodDescriptor.newBuilder(requests, responses)
        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
        .setFullMethodName(MethodDescriptor.generateFullMethodName(service, rpc))
        .build();
  }

  private static byte[] read(InputStream stream) throws IOException {
    if (!(stream instanceof KnownLength)) {
      return stream.readAllBytes();
    }
    byte[] bytes = new byte[stream.available()];
    int read = stream.readNBytes(bytes, 0, bytes.length);
    if (read != bytes.length || stream.read() >= 0) {
      throw new IOException(
          "message does not match its declared length of " + bytes.length + " bytes");
    }
    return bytes;
  }
}
