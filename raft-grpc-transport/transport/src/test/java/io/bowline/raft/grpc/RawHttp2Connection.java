package io.bowline.raft.grpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import io.bowline.raft.grpc.internal.limit.FrameRateLimiter;
import io.bowline.raft.grpc.internal.net.HostPort;
import io.bowline.raft.grpc.internal.wire.HelloValidator;
import io.bowline.raft.grpc.internal.wire.RpcMethods;
import io.bowline.raft.grpc.proto.ClientBatch;
import io.bowline.raft.grpc.proto.ClientHello;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// A minimal plaintext HTTP/2 client with a chosen source address, for sending frames that gRPC
/// never would.
final class RawHttp2Connection implements AutoCloseable {
  static final int SETTINGS = 4;

  private final Socket socket = new Socket();
  private int lastStream = -1;

  RawHttp2Connection(String from, String to) throws IOException {
    socket.bind(new InetSocketAddress(from, 0));
    socket.connect(HostPort.parse("to", to).resolve());
    write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(UTF_8));
    sendFrame(SETTINGS, 0, 0, new byte[0]);
  }

  /// Writes bytes, ignoring a closed connection.
  private void write(byte[] bytes) {
    try {
      socket.getOutputStream().write(bytes);
    } catch (IOException _) {
      // Ignore a closed connection. Tests check for it with isClosedWithin.
    }
  }

  void sendFrame(int type, int flags, int stream, byte[] body) {
    write(
        ByteBuffer.allocate(9 + body.length)
            .putInt(body.length << 8 | type)
            .put((byte) flags)
            .putInt(stream)
            .put(body)
            .array());
  }

  /// Opens a stream and returns its ID. The extra arguments are alternating header names and
  /// values.
  int open(String method, String... extraHeaders) {
    ByteArrayOutputStream block = new ByteArrayOutputStream();
    List<String> text =
        new ArrayList<>(
            List.of(
                ":method",
                "POST",
                ":scheme",
                "http",
                ":path",
                "/" + method,
                ":authority",
                "x",
                "te",
                "trailers",
                "content-type",
                "application/grpc"));
    text.addAll(List.of(extraHeaders));
    for (int i = 0; i < text.size(); i++) {
      // A zero byte before each header name marks a literal, unindexed header (RFC 7541 §6.2.2).
      block.writeBytes(new byte[1 - i % 2]);
      block.write(text.get(i).length());
      block.writeBytes(text.get(i).getBytes(UTF_8));
    }
    lastStream += 2;
    sendFrame(FrameRateLimiter.HEADERS, 4, lastStream, block.toByteArray());
    return lastStream;
  }

  /// Sends a message of at most 16,000 bytes in one frame.
  void send(int stream, MessageLite message) {
    sendFrame(
        FrameRateLimiter.DATA,
        0,
        stream,
        ByteBuffer.allocate(5 + message.getSerializedSize())
            .put((byte) 0)
            .putInt(message.getSerializedSize())
            .put(message.toByteArray())
            .array());
  }

  /// Opens a client stream, sends its hello and returns the stream ID.
  int openClientStream() {
    int stream = open(RpcMethods.CLIENT + "/" + RpcMethods.REQUESTS);
    send(
        stream,
        ClientBatch.newBuilder()
            .setHello(
                ClientHello.newBuilder()
                    .setProtocol(HelloValidator.PROTOCOL)
                    .setMaxReplyBytes(16 << 20))
            .build());
    return stream;
  }

  /// Reads until the server closes the connection (true) or a read times out (false).
  boolean isClosedWithin(Duration timeout) {
    try {
      socket.setSoTimeout((int) timeout.toMillis());
      socket.getInputStream().transferTo(OutputStream.nullOutputStream());
      return true;
    } catch (IOException e) {
      return !(e instanceof SocketTimeoutException);
    }
  }

  /// Reads until the given text arrives.
  void expect(String text) throws IOException {
    socket.setSoTimeout(20_000);
    StringBuilder received = new StringBuilder();
    byte[] bytes = new byte[1 << 16];
    while (received.indexOf(text) < 0) {
      int count = socket.getInputStream().read(bytes);
      assertThat(count).as("closed before '%s'", text).isPositive();
      received.append(new String(bytes, 0, count, StandardCharsets.ISO_8859_1));
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
