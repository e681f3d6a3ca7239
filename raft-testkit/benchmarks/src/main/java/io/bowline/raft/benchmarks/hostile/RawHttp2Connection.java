package io.bowline.raft.benchmarks.hostile;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.MessageLite;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/// A minimal HTTP/2 client that lets [Attacker] write raw frames and choose its source address. It
/// does not verify the server's certificate.
final class RawHttp2Connection implements AutoCloseable {
  static final String CLIENT = "bowline.raft.v1.Client/Requests";
  static final String PEER = "bowline.raft.v1.Peer/Control";
  static final int DATA = 0;
  static final int RST_STREAM = 3;
  static final int SETTINGS = 4;
  static final int FRAME_BYTES = 16_384;

  /// The first 16 KiB sent, as they appeared on the wire.
  final ByteArrayOutputStream recordedBytes = new ByteArrayOutputStream();

  private final Socket plain = new RecordingSocket();
  private Socket socket = plain;
  private OutputStream out;
  private int lastStream = -1;

  RawHttp2Connection(String from, InetSocketAddress to) throws IOException {
    try {
      plain.bind(new InetSocketAddress(from, 0));
      plain.setSoLinger(true, 0);
      plain.setTcpNoDelay(true);
      plain.setSoTimeout(1_000);
      plain.connect(to, 50);
      out = plain.getOutputStream();
    } catch (IOException e) {
      plain.close();
      throw e;
    }
  }

  /// Creates a TLS context that presents the certificate in the directory, if the directory exists.
  static SSLContext context(Path directory) throws IOException, GeneralSecurityException {
    char[] none = {};
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    if (Files.exists(directory)) {
      byte[] key =
          Base64.getMimeDecoder()
              .decode(
                  Files.readString(directory.resolve("tls.key")).replaceAll("-----.*-----", ""));
      Certificate[] chain = {
        CertificateFactory.getInstance("X.509")
            .generateCertificate(
                new ByteArrayInputStream(Files.readAllBytes(directory.resolve("tls.crt"))))
      };
      store.setKeyEntry(
          "own",
          KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(key)),
          none,
          chain);
    }
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, none);
    SSLContext context = SSLContext.getInstance("TLSv1.3");
    context.init(keys.getKeyManagers(), new TrustManager[] {new TrustAllManager()}, null);
    return context;
  }

  /// Performs a full TLS handshake. Avoids session resumption, which would be cheaper for the node.
  RawHttp2Connection tls(SSLContext context) throws IOException {
    SSLSocket secure =
        (SSLSocket)
            context
                .getSocketFactory()
                .createSocket(plain, null, ThreadLocalRandom.current().nextInt(1, 1 << 16), true);
    SSLParameters wanted = secure.getSSLParameters();
    wanted.setApplicationProtocols(new String[] {"h2"});
    secure.setSSLParameters(wanted);
    secure.startHandshake();
    socket = secure;
    out = secure.getOutputStream();
    return preface();
  }

  /// Returns the server's certificate. Call after [#tls].
  Certificate certificate() throws IOException {
    return ((SSLSocket) socket).getSession().getPeerCertificates()[0];
  }

  RawHttp2Connection preface() throws IOException {
    out = new BufferedOutputStream(out, FRAME_BYTES);
    out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(UTF_8));
    frame(SETTINGS, 0, 0, new byte[0]);
    return this;
  }

  void write(byte[] bytes) throws IOException {
    out.write(bytes);
    out.flush();
  }

  void frame(int type, int flags, int stream, byte[] body) throws IOException {
    out.write(
        ByteBuffer.allocate(9)
            .putInt(body.length << 8 | type)
            .put((byte) flags)
            .putInt(stream)
            .array());
    out.write(body);
  }

  /// Opens a stream and returns its ID.
  int open(String method) throws IOException {
    ByteArrayOutputStream block = new ByteArrayOutputStream();
    // HPACK static table entries for ":method: POST" and ":scheme: https" (RFC 7541 §6.1).
    block.writeBytes(new byte[] {(byte) 0x83, (byte) 0x87});
    List<String> headers =
        List.of(
            ":path",
            "/" + method,
            ":authority",
            "x",
            "te",
            "trailers",
            "content-type",
            "application/grpc");
    for (int i = 0; i < headers.size(); i++) {
      // A zero byte before each name starts an HPACK literal header (RFC 7541 §6.2.2).
      block.writeBytes(new byte[1 - i % 2]);
      block.write(headers.get(i).length());
      block.writeBytes(headers.get(i).getBytes(UTF_8));
    }
    lastStream += 2;
    frame(1, 4, lastStream, block.toByteArray());
    return lastStream;
  }

  int lastStreamId() {
    return lastStream;
  }

  /// Writes the gRPC length prefix of a message.
  void writeLengthPrefix(int stream, int length) throws IOException {
    frame(DATA, 0, stream, ByteBuffer.allocate(5).put((byte) 0).putInt(length).array());
  }

  /// Sends a message, which must fit in one frame.
  void send(int stream, MessageLite.Builder message) throws IOException {
    byte[] bytes = message.build().toByteArray();
    writeLengthPrefix(stream, bytes.length);
    frame(DATA, 0, stream, bytes);
  }

  /// Flushes the output and returns whether the node answers with its own handshake message
  /// (hello). Throws if the node disconnects or does not answer in time.
  boolean receivesHello() throws IOException {
    out.flush();
    DataInputStream in = new DataInputStream(socket.getInputStream());
    while (true) {
      int head = in.readInt();
      boolean ends = (in.readByte() & 1) == 1 && (head & 0xFF) == 1;
      in.readInt();
      String body = new String(in.readNBytes(head >>> 8), StandardCharsets.ISO_8859_1);
      if (ends || ((head & 0xFF) == DATA && !body.isEmpty())) {
        return body.contains("\u0005bench");
      }
    }
  }

  /// Reads and discards everything that the node sends from now on, on a background thread. Also
  /// enlarges the HTTP/2 flow-control windows, so that only TCP limits how fast the node can send.
  void discardInput() throws IOException {
    frame(
        SETTINGS,
        0,
        0,
        ByteBuffer.allocate(6).putShort((short) 4).putInt(Integer.MAX_VALUE).array());
    frame(8, 0, 0, ByteBuffer.allocate(4).putInt(1 << 30).array());
    plain.setSoTimeout(0);
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          try {
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
          } catch (IOException _) {
            close();
          }
        });
  }

  /// Closes the connection with a TCP reset.
  @Override
  public void close() {
    try {
      plain.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private final class RecordingSocket extends Socket {
    @Override
    public OutputStream getOutputStream() throws IOException {
      return new FilterOutputStream(super.getOutputStream()) {
        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
          recordedBytes.write(bytes, offset, Math.min(length, FRAME_BYTES - recordedBytes.size()));
          this.out.write(bytes, offset, length);
        }
      };
    }
  }

  private static final class TrustAllManager implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String kind) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String kind) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
