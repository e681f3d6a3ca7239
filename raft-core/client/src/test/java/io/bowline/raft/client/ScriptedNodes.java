package io.bowline.raft.client;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A fake transport on which the test controls every connection event and reply.
final class ScriptedNodes implements ClientTransport {
  final List<ScriptedConnection> connections = new ArrayList<>();

  /// Session keys by session ID.
  private final Map<Long, SessionKey> keys = new HashMap<>();

  /// The group identity that the fake nodes report when they answer a client's handshake
  /// automatically, or null if the test answers handshakes itself.
  @Nullable FoundingId bootstrapId = new FoundingId(1, 2);

  /// The command size limit that those automatic answers report; 0 for none.
  int maxCommandBytes;

  @Override
  public Connection connect(String address, Listener listener) {
    if (address.equals("bad")) {
      throw new IllegalArgumentException("no host:port: " + address);
    }
    ScriptedConnection connection = new ScriptedConnection(address, listener);
    connections.add(connection);
    return connection;
  }

  SessionHeader header(long session, long sequence, long lowestWanted) {
    return new SessionHeader(session, requireNonNull(keys.get(session)), sequence, lowestWanted);
  }

  /// Passes on each new dial and each new request, for tests in which dials overlap.
  void serve(Consumer<ScriptedConnection> onDial, Consumer<ScriptedConnection> onRequest) {
    for (int i = 0; i < connections.size(); i++) {
      ScriptedConnection connection = connections.get(i);
      if (!connection.closedByClient && !connection.dialServed) {
        connection.dialServed = true;
        onDial.accept(connection);
      }
      if (connection.open && connection.batches.size() > connection.batchesServed) {
        connection.batchesServed = connection.batches.size();
        onRequest.accept(connection);
      }
    }
  }

  /// The latest connection.
  ScriptedConnection last() {
    return connections.getLast();
  }

  @Override
  public void close() {}

  /// One connection, seen from the node.
  final class ScriptedConnection implements Connection {
    final String address;
    final List<List<ClientRequest>> batches = new ArrayList<>();

    /// The handshakes that were answered automatically.
    final List<ClientRequest.Greet> handshakes = new ArrayList<>();

    boolean closedByClient;
    boolean retired;

    /// Whether the node answers repeated handshakes, as a live node does while a query runs.
    boolean answersProbes;

    boolean full;
    boolean broken;
    private final Set<Long> unansweredQueries = new HashSet<>();
    private final Listener listener;
    private boolean open;
    private boolean dialServed;
    private int batchesServed;

    ScriptedConnection(String address, Listener listener) {
      this.address = address;
      this.listener = listener;
    }

    @Override
    public boolean send(List<ClientRequest> batch) {
      assertThat(batch).isNotEmpty();
      if (broken) {
        throw new IllegalStateException("broken on purpose");
      }
      if (!open || full) {
        return false;
      }
      FoundingId known = bootstrapId;
      if (known != null && batch.getFirst() instanceof ClientRequest.Greet greet) {
        handshakes.add(greet);
        if (answersProbes || !isProbe(greet)) {
          reply(new ClientReply.Founded(greet.id(), known, maxCommandBytes));
        }
        if (batch.size() > 1) {
          batches.add(batch.subList(1, batch.size()));
        }
      } else {
        batches.add(batch);
        batch.stream()
            .filter(ClientRequest.Query.class::isInstance)
            .forEach(query -> unansweredQueries.add(query.id()));
      }
      return true;
    }

    /// A probe follows a query that the test has not answered.
    private boolean isProbe(ClientRequest.Greet greet) {
      return greet.id() > 1 && !unansweredQueries.isEmpty();
    }

    @Override
    public void retire() {
      retired = true;
    }

    @Override
    public void close() {
      if (!closedByClient) {
        closedByClient = true;
        open = false;
        listener.closed("closed by the client");
      }
    }

    ScriptedConnection open() {
      dialServed = true;
      open = true;
      listener.opened();
      return this;
    }

    void disconnect(String reason) {
      open = false;
      listener.closed(reason);
    }

    void rejectCredentials(String reason) {
      listener.credentialsRejected(reason);
      disconnect(reason);
    }

    void reportProgress() {
      listener.progressed();
    }

    void becomeWritable() {
      full = false;
      listener.writable();
    }

    List<ClientRequest> received() {
      List<ClientRequest> all = new ArrayList<>();
      batches.forEach(all::addAll);
      return all;
    }

    ClientRequest lastRequest() {
      List<ClientRequest> all = received();
      return all.getLast();
    }

    ClientRequest.Command lastCommand() {
      return (ClientRequest.Command) lastRequest();
    }

    List<ClientRequest> lastBatch() {
      return batches.getLast();
    }

    void reply(ClientReply... replies) {
      List.of(replies).forEach(reply -> unansweredQueries.remove(reply.id()));
      listener.replies(List.of(replies));
    }

    void done(ClientRequest request, long index, String reply) {
      reply(new ClientReply.Done(request.id(), index, payload(reply)));
    }

    void refuse(ClientRequest request, Refusal refusal) {
      reply(new ClientReply.Refused(request.id(), refusal, null, null));
    }

    void notLeader(ClientRequest request, @Nullable String leaderAddress) {
      NodeId leader = leaderAddress == null ? null : NodeId.of(leaderAddress);
      reply(new ClientReply.Refused(request.id(), new Refusal.NotLeader(), leader, leaderAddress));
    }

    /// Answers the pending `OpenSession` request with the given session ID.
    void openSession(long id) {
      ClientRequest request = lastRequest();
      assertThat(request).isInstanceOf(ClientRequest.OpenSession.class);
      keys.put(id, ((ClientRequest.OpenSession) request).key());
      done(request, id, "");
    }
  }

  static Payload payload(String text) {
    return Payload.of(text.getBytes(java.nio.charset.StandardCharsets.UTF_8));
  }
}
