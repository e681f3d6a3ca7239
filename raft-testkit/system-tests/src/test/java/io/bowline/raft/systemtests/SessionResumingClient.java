package io.bowline.raft.systemtests;

import io.bowline.raft.examples.counter.SingleNodeClient;
import io.bowline.raft.fixtures.ParentLink;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/// A client process that stores its session ID in a file and resends the same command after a
/// restart. It reports the reply to its parent. Arguments: `FILE ADDRESS,ADDRESS,...`.
final class SessionResumingClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /// The key that identifies this client's session. It is constant so that a restarted process can
  /// reuse the session.
  private static final SessionKey KEY = new SessionKey(1, 2);

  private SessionResumingClient() {}

  public static void main(String[] args) throws Exception {
    Path file = Path.of(args[0]);
    List<String> addresses = List.of(args[1].split(",", -1));
    if (!Files.exists(file)) {
      ClientReply.Done opened =
          retryUntilDone(addresses, client -> awaitReply(client.openSession(KEY, TIMEOUT)));
      Files.writeString(file, Long.toString(opened.index()));
    }
    long session = Long.parseLong(Files.readString(file));
    SessionHeader header = new SessionHeader(session, KEY, 1, 1);
    ClientReply.Done added =
        retryUntilDone(
            addresses,
            client -> awaitReply(client.add(header, ChaosNode.CRASH_TRIGGER, 7, TIMEOUT)));
    ParentLink.serve(_ -> "value=" + SingleNodeClient.value(added));
  }

  /// Tries the nodes in round-robin order until the request succeeds.
  private static ClientReply.Done retryUntilDone(
      List<String> addresses, Function<SingleNodeClient, ClientReply> request) {
    while (true) {
      for (String address : addresses) {
        try (SingleNodeClient client = SingleNodeClient.connect(address, TIMEOUT)) {
          if (request.apply(client) instanceof ClientReply.Done done) {
            return done;
          }
        } catch (Exception e) {
          System.err.println(address + ": " + e); // the node is down; try the next
        }
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
    }
  }

  private static ClientReply awaitReply(java.util.concurrent.CompletableFuture<ClientReply> reply) {
    try {
      return reply.get(TIMEOUT.toMillis() + 1_000, TimeUnit.MILLISECONDS);
    } catch (Exception e) {
      return new ClientReply.Unknown(0, e.toString());
    }
  }
}
