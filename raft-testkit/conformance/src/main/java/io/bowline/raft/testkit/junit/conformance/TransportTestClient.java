package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.client.ClientTransportProvider;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.transport.TransportHandler.ReplySink;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Records both ends of one client connection to a test host, which answers no request. Only the
/// test's thread sends; the rest is thread-safe.
final class TransportTestClient implements ClientTransport.Listener {
  private static final long TIMEOUT_NANOS = 60_000_000_000L;

  private final List<ClientRequest> requests = new ArrayList<>();
  private final List<ClientReply> replies = new ArrayList<>();
  private final ClientTransport.Connection connection;
  private @Nullable ReplySink sink;
  private int writableCalls;
  private boolean closed;
  private int sent;

  TransportTestClient(TransportTestHost host, String address) {
    host.onRequests = this::onRequests;
    this.connection =
        ((ClientTransportProvider) host.transport).clientTransport().connect(address, this);
  }

  /// Sends a batch of queries, and returns whether the connection accepted it.
  boolean send(int count) {
    return send(
        IntStream.rangeClosed(sent + 1, sent + count)
            .mapToObj(TransportTestClient::query)
            .toList());
  }

  /// Sends one query, and returns whether the connection accepted it.
  boolean send(Payload query) {
    return send(
        List.of(new ClientRequest.Query(sent + 1, TransportTestHost.GROUP, TIMEOUT_NANOS, query)));
  }

  /// Sends a batch, and returns whether the connection accepted it.
  boolean send(List<ClientRequest> batch) {
    boolean accepted = connection.send(batch);
    sent += accepted ? batch.size() : 0;
    return accepted;
  }

  static ClientRequest query(long id) {
    return new ClientRequest.Query(id, TransportTestHost.GROUP, TIMEOUT_NANOS, Payload.EMPTY);
  }

  private synchronized void onRequests(List<ClientRequest> batch, ReplySink from) {
    sink = from;
    requests.addAll(batch);
  }

  /// The number of requests that have reached the host.
  synchronized int delivered() {
    return requests.size();
  }

  synchronized List<ClientRequest> requests() {
    return List.copyOf(requests);
  }

  boolean isAllDelivered() {
    return delivered() == sent;
  }

  synchronized ReplySink sink() {
    return Objects.requireNonNull(sink, "no request has arrived");
  }

  synchronized List<ClientReply> replies() {
    return List.copyOf(replies);
  }

  @Override
  public synchronized void replies(List<ClientReply> batch) {
    replies.addAll(batch);
  }

  @Override
  public void opened() {}

  @Override
  public synchronized void writable() {
    writableCalls++;
  }

  synchronized int writableCalls() {
    return writableCalls;
  }

  @Override
  public synchronized void closed(String reason) {
    closed = true;
  }

  synchronized boolean isClosed() {
    return closed;
  }

  void close() {
    connection.close();
  }
}
