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

/** HTTP/2 by hand, in plaintext, from an address of one's choice: it says what no gRPC would. */
final class RawHttp2Connection implements AutoCloseable {
  static final int SETTINGS = 4;

  private final Socket socket = new Socket();
  private int lastStream = -1;

  RawHttp2Connection(String from, String to) throws IOException {
    socket.bind(new InetSocketAddress(from, 0));
    socket.connect(HostPort.parse("to", to).resolve());
    write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(UTF_8));
    frame(SETTINGS, 0, 0, new byte[0]);
  }

  /** A connection that was closed takes all. */
  private void write(byte[] bytes) {
    try {
      socket.getOutputStream().write(bytes);
    } catch (IOException closed) {
      // The test asks for that by isClosedWithin.
    }
  }

  void frame(int type, int flags, int stream, byte[] body) {
    write(
        ByteBuffer.allocate(9 + body.length)
            .putInt(body.length << 8 | type)
            .put((byte) flags)
            .putInt(stream)
            .put(body)
            .array());
  }

  /** The number of a new stream; {@code more} are names of headers and their values. */
  int open(String method, String... more) {
    ByteArrayOutputStream block = new ByteArrayOutputStream();
    List<String> words =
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
    words.addAll(List.of(more));
    for (int i = 0; i < words.size(); i++) {
      block.writeBytes(new byte[1 - i % 2]); // RFC 7541 §6.2.2
      block.write(words.get(i).length());
      block.writeBytes(words.get(i).getBytes(UTF_8));
    }
    lastStream += 2;
    frame(FrameRateLimiter.HEADERS, 4, lastStream, block.toByteArray());
    return lastStream;
  }

  /** Of at most 16,000 bytes. */
  void send(int stream, MessageLite message) {
    frame(
        FrameRateLimiter.DATA,
        0,
        stream,
        ByteBuffer.allocate(5 + message.getSerializedSize())
            .put((byte) 0)
            .putInt(message.getSerializedSize())
            .put(message.toByteArray())
            .array());
  }

  /** A client's stream that has said hello. */
  int client() {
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

  /** Reads until the other side has closed, or has been silent for so long. */
  boolean isClosedWithin(Duration patience) {
    try {
      socket.setSoTimeout((int) patience.toMillis());
      socket.getInputStream().transferTo(OutputStream.nullOutputStream());
      return true;
    } catch (IOException e) {
      return !(e instanceof SocketTimeoutException);
    }
  }

  /** Reads until those words have come. */
  void expect(String words) throws IOException {
    socket.setSoTimeout(20_000);
    StringBuilder heard = new StringBuilder();
    byte[] bytes = new byte[1 << 16];
    while (heard.indexOf(words) < 0) {
      int count = socket.getInputStream().read(bytes);
      assertThat(count).as("closed before '%s'", words).isPositive();
      heard.append(new String(bytes, 0, count, StandardCharsets.ISO_8859_1));
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
