package io.bowline.raft.benchmarks.hostile;

import com.google.protobuf.ByteString;
import io.bowline.raft.benchmarks.cluster.BenchNode;
import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.fixtures.ParentLink;
import io.bowline.raft.grpc.proto.ClientBatch;
import io.bowline.raft.grpc.proto.ClientHello;
import io.bowline.raft.grpc.proto.NodeHello;
import io.bowline.raft.grpc.proto.PeerBatch;
import io.bowline.raft.grpc.proto.PeerPacket;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// A child process that sends hostile traffic to a benchmark node: `Attacker CERTIFICATES`.
///
/// The parent starts an attack by sending the line `ATTACK FROM HOST PORT`. Any other line stops
/// the attack and makes this process busy-wait, so that it uses about as much CPU between attacks
/// as during one. The reply to each line gives the previous attack's numbers of connection attempts
/// and completed handshakes.
final class Attacker {
  private static final int STREAMS = 10_000;

  private final Attack attack;
  private final String from;
  private final InetSocketAddress to;
  private final SSLContext certificate;
  private final Set<RawHttp2Connection> connections = ConcurrentHashMap.newKeySet();
  private final AtomicLong tries = new AtomicLong();
  private final AtomicLong handshakes = new AtomicLong();
  private byte[] recordedHandshake = {};
  private volatile boolean stopped;

  private Attacker(Path certificates, List<String> words)
      throws IOException, GeneralSecurityException {
    this.attack = Attack.valueOf(words.get(0));
    this.from = words.get(1);
    this.to = new InetSocketAddress(words.get(2), Integer.parseInt(words.get(3)));
    this.certificate = RawHttp2Connection.context(certificates.resolve(attack.certificatePath));
  }

  public static void main(String[] args) throws IOException {
    AtomicReference<@Nullable Attacker> running = new AtomicReference<>();
    daemon(() -> {
      while (true) {
        if (running.get() != null) {
          Sleeper.seconds(0.01);
        }
      }
    });
    ParentLink.serve(line -> {
      Attacker before = running.getAndSet(null);
      String answer = before == null ? "tries=0" : before.stop();
      List<String> words = List.of(line.split(" ", -1));
      if (words.size() == 4) {
        running.set(start(Path.of(args[0]), words));
      }
      return answer;
    });
  }

  private static Attacker start(Path certificates, List<String> words) {
    try {
      Attacker attacker = new Attacker(certificates, words);
      daemon(attacker::run);
      return attacker;
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  private static void daemon(Runnable task) {
    Thread.ofPlatform().daemon().start(task);
  }

  private String stop() {
    stopped = true;
    connections.forEach(RawHttp2Connection::close);
    return "tries=" + tries + " handshakes=" + handshakes;
  }

  private void run() {
    while (!stopped) {
      try {
        attemptOnce();
      } catch (IOException _) {
        // The node is expected to reject hostile connections, so ignore the error and reconnect.
      } finally {
        connections.forEach(RawHttp2Connection::close);
        connections.clear();
      }
    }
  }

  private RawHttp2Connection connect() throws IOException {
    long number = tries.incrementAndGet();
    RawHttp2Connection line =
        new RawHttp2Connection(
            attack == Attack.MANY_ADDRESSES
                ? "127.9." + (number >> 8 & 255) + "." + (number & 255)
                : from,
            to);
    connections.add(line);
    return line;
  }

  private void attemptOnce() throws IOException {
    switch (attack) {
      case EXPIRED,
          OTHER_CLUSTER,
          OTHER_AUTHORITY,
          MANY_ADDRESSES,
          NO_CERTIFICATE,
          TLS_TO_PLAINTEXT ->
          client(connect().tls(certificate));
      case PLAINTEXT -> client(connect().preface());
      case OTHER_ID, CLIENT_AS_PEER -> peer(connect().tls(certificate), "n2");
      case GARBAGE -> raw(garbage());
      case REPLAY -> replay();
      case CONNECTS -> connect();
      case SLOW_LORIS -> sendSlowly();
      case SILENT_STREAMS -> silentStreams(connect().tls(certificate));
      case ABSURD, HELLOS -> asPeer(connect().tls(certificate));
      case RESETS, SETTINGS, OVERSIZE, STREAMS, SESSIONS, UNFINISHED, UNREAD ->
          asClient(connect().tls(certificate));
    }
  }

  private void awaitHello(RawHttp2Connection line) throws IOException {
    if (!line.receivesHello()) {
      throw new IOException("refused");
    }
    handshakes.incrementAndGet();
  }

  private static int hello(RawHttp2Connection line) throws IOException {
    int stream = line.open(RawHttp2Connection.CLIENT);
    line.send(
        stream,
        ClientBatch.newBuilder()
            .setHello(ClientHello.newBuilder().setProtocol(2).setMaxReplyBytes(1 << 20)));
    return stream;
  }

  private void client(RawHttp2Connection line) throws IOException {
    hello(line);
    awaitHello(line);
  }

  private int peer(RawHttp2Connection line, String id) throws IOException {
    int stream = line.open(RawHttp2Connection.PEER);
    NodeHello.Builder hello =
        NodeHello.newBuilder()
            .setProtocol(2)
            .setCluster("bench")
            .setNode(id)
            .setFeatureLevel(1)
            .setMaxMessageBytes(1 << 20)
            .setConnection(1);
    line.send(
        stream, PeerBatch.newBuilder().addPackets(PeerPacket.newBuilder().setNodeHello(hello)));
    awaitHello(line);
    return stream;
  }

  private static byte[] garbage() {
    byte[] bytes = new byte[4_096];
    ThreadLocalRandom.current().nextBytes(bytes);
    return bytes;
  }

  private void raw(byte[] bytes) throws IOException {
    RawHttp2Connection line = connect();
    line.write(bytes);
    awaitHello(line);
  }

  private void replay() throws IOException {
    if (recordedHandshake.length == 0) {
      RawHttp2Connection honest = new RawHttp2Connection("127.0.0.1", to);
      connections.add(honest);
      hello(honest.tls(certificate));
      recordedHandshake =
          honest.receivesHello() ? honest.recordedBytes.toByteArray() : recordedHandshake;
    }
    raw(recordedHandshake);
  }

  /// Starts a long TLS record on each connection, then sends one byte per second. Reopens closed
  /// connections.
  private void sendSlowly() {
    while (!stopped) {
      for (int missing = 1_000 - connections.size(); missing > 0 && !stopped; missing--) {
        try {
          connect().write(new byte[] {22, 3, 1, 63, 0});
        } catch (IOException _) {
          // Ignore the error here, because the next write on this connection fails too.
        }
      }
      Sleeper.seconds(1);
      for (RawHttp2Connection line : List.copyOf(connections)) {
        try {
          line.write(new byte[1]);
        } catch (IOException _) {
          line.close();
          connections.remove(line);
        }
      }
    }
  }

  private void silentStreams(RawHttp2Connection line) throws IOException {
    for (int i = 0; i < STREAMS; i++) {
      line.open(RawHttp2Connection.CLIENT);
    }
    awaitHello(line);
  }

  private void asPeer(RawHttp2Connection line) throws IOException {
    int stream = peer(line, "n9");
    line.discardInput();
    for (int i = 1; !stopped; i++) {
      PeerPacket.Builder packet = PeerPacket.newBuilder().setGroup(i);
      if (attack == Attack.HELLOS) {
        packet
            .getGroupHelloBuilder()
            .setGroup("g" + i)
            .setNumber(i)
            .getSelfBuilder()
            .setIncarnationLow(1)
            .setFeatureLevel(1)
            .setApplicationLevel(1)
            .getStartBuilder()
            .setCounter(1);
      } else if (tries.get() % 2 == 0) {
        packet.setTerm(Long.MAX_VALUE).getHeartbeatBuilder().setReplication(1);
      } else {
        packet.setTerm(1).getRequestVoteBuilder().setLastTerm(1).setLastIndex(Long.MAX_VALUE);
      }
      line.send(stream, PeerBatch.newBuilder().addPackets(packet));
      if (attack == Attack.ABSURD) {
        line.write(new byte[0]);
        Sleeper.seconds(0.02);
        return;
      }
    }
  }

  private void asClient(RawHttp2Connection line) throws IOException {
    client(line);
    if (attack != Attack.UNREAD) {
      line.discardInput();
    }
    for (int i = 1; !stopped; i++) {
      switch (attack) {
        case RESETS ->
            line.frame(
                RawHttp2Connection.RST_STREAM,
                0,
                line.open(RawHttp2Connection.CLIENT),
                new byte[] {0, 0, 0, 8});
        case SETTINGS -> line.frame(RawHttp2Connection.SETTINGS, 0, 0, new byte[0]);
        case OVERSIZE -> line.writeLengthPrefix(hello(line), Integer.MAX_VALUE);
        case UNFINISHED -> unfinished(line, hello(line));
        case STREAMS -> holdStreamsOpen(line, i);
        default -> sendRequests(line, i);
      }
    }
  }

  /// Announces an 8 MiB message but sends only its beginning, so that the node waits for the rest.
  /// The part that is sent fits in the stream's HTTP/2 flow-control window.
  private static void unfinished(RawHttp2Connection line, int stream) throws IOException {
    line.writeLengthPrefix(stream, 8 << 20);
    for (int i = 0; i < 30; i++) {
      line.frame(RawHttp2Connection.DATA, 0, stream, new byte[RawHttp2Connection.FRAME_BYTES]);
    }
  }

  private static void holdStreamsOpen(RawHttp2Connection line, int streams) throws IOException {
    if (streams < STREAMS) {
      hello(line);
    } else {
      line.write(new byte[0]);
      Sleeper.seconds(0.1);
    }
  }

  /// Sends one batch of requests and pauses, so that repeated calls send about 30,000 requests per
  /// second. Every fourth batch opens a new HTTP/2 stream, because the node resets a stream that
  /// exceeds its flow-control window.
  private void sendRequests(RawHttp2Connection line, int iteration) throws IOException {
    int stream = iteration % 4 == 1 ? hello(line) : line.lastStreamId();
    ClientBatch.Builder batch = ClientBatch.newBuilder();
    batch.addRequestsBuilder().setId(1).setGroup(BenchNode.GROUP.value()).getGreetBuilder();
    for (int id = 2; id <= 250; id++) {
      var request = batch.addRequestsBuilder().setId(id).setTimeoutNanos(10_000_000_000L);
      if (attack == Attack.SESSIONS) {
        request.setOpenSession(true).setSessionKeyLow(ThreadLocalRandom.current().nextLong());
      } else {
        request.setQuery(ByteString.EMPTY);
      }
    }
    line.send(stream, batch);
    Sleeper.seconds(0.008);
  }
}
