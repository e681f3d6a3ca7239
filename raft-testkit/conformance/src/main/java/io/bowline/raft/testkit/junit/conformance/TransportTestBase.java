package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.client.ClientTransportProvider;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.Transport;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;

/// Base class of the transport conformance tests. It manages the test hosts and proxies, and
/// declares the hooks that an implementer overrides.
abstract class TransportTestBase {
  private static final long POLL_NANOS = 2_000_000;

  private final List<TransportTestHost> peers = new ArrayList<>();
  private final List<Cable> cables = new ArrayList<>();

  /// Creates a transport without starting it.
  ///
  /// @param address the address of a closed transport that the new one must reuse, or `null` for
  ///   any free address
  protected abstract Transport create(@Nullable String address) throws IOException;

  /// Returns the reason of every connection rejection that either side has logged during this test.
  /// The default, `null`, skips the assertions on logging.
  protected @Nullable List<String> refusals() {
    return null;
  }

  /// Returns a fault-injecting proxy to the address, or `null` to skip the tests that need one. The
  /// default is a TCP proxy.
  protected @Nullable Cable cable(String address) throws IOException {
    return Cable.tcp(address);
  }

  /// Returns whether the transport is a single-threaded simulation with fixed peer locations. If
  /// true, the tests that need threads or real addressing are skipped. The default is false.
  protected boolean isSimulated() {
    return false;
  }

  final void assumeReal() {
    assumeFalse(isSimulated(), "not applicable to a simulated transport");
  }

  /// Returns the maximum number of bytes that the transport may queue for a slow peer. The default
  /// is 64 MiB.
  protected long mostBytesThatWait() {
    return 64L << 20;
  }

  /// Returns the timeout for an expected event, such as a reconnect. The default is 10 seconds. A
  /// transport may take three times as long to time out a dial that gets no answer, to replace a
  /// stalled stream, or to deliver tens of megabytes.
  protected Duration patience() {
    return Duration.ofSeconds(10);
  }

  /// Returns the timeout for an event that needs much data, or a timeout of the transport.
  final Duration recoveryTimeout() {
    return patience().multipliedBy(3);
  }

  /// Returns how long a test waits to confirm that an event does not happen. The default is 300 ms.
  protected Duration aWhile() {
    return Duration.ofMillis(300);
  }

  /// Waits until the condition holds. Returns false on timeout. A pause of the process uses up at
  /// most a tenth of the timeout, because the transport cannot work during it.
  protected boolean await(BooleanSupplier condition, Duration atMost) {
    long left = atMost.toNanos();
    long lastPoll = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (left <= 0) {
        return false;
      }
      LockSupport.parkNanos(POLL_NANOS);
      long now = System.nanoTime();
      left -= Math.min(now - lastPoll, Math.max(POLL_NANOS, atMost.toNanos() / 10));
      lastPoll = now;
    }
    return true;
  }

  @AfterEach
  final void closeAll() throws IOException {
    for (TransportTestHost peer : peers) {
      peer.close();
    }
    for (Cable cable : cables) {
      cable.close();
    }
  }

  final void awaitUntil(String what, BooleanSupplier condition) {
    awaitUntil(what, patience(), condition);
  }

  final void awaitUntil(String what, Duration timeout, BooleanSupplier condition) {
    assertTrue(
        await(condition, timeout), () -> "timed out after " + timeout + " waiting until " + what);
  }

  final TransportTestHost start(String name) throws IOException {
    return start(null, name, TransportTestHost.CLUSTER, TransportTestHost.MAX_MESSAGE_BYTES);
  }

  final TransportTestHost start(
      @Nullable String address, String name, ClusterId cluster, int maxMessageBytes)
      throws IOException {
    TransportTestHost peer =
        TransportTestHost.start(create(address), name, cluster, maxMessageBytes);
    peers.add(peer);
    return peer;
  }

  /// Starts a host and connects a client. Skips the test if the transport provides no clients.
  final TransportTestClient newClient() throws IOException {
    TransportTestHost host = startClientHost();
    return new TransportTestClient(host, host.transport.address());
  }

  /// Starts a host for clients. Skips the test if the transport provides no clients.
  final TransportTestHost startClientHost() throws IOException {
    TransportTestHost host = start("n1").openGroup().openGroup(TransportSamples.OTHER_GROUP, 2);
    assumeTrue(
        host.transport instanceof ClientTransportProvider, "the transport provides no clients");
    return host;
  }

  /// Waits until both streams between the hosts deliver messages: the one for control messages such
  /// as heartbeats, and the one for log entries.
  final void awaitConnected(TransportTestHost from, TransportTestHost to) {
    awaitUntil(
        from.id + " reaches " + to.id,
        () -> from.send(to, from.heartbeat(0)) && from.send(to, append(from, EntryBatch.EMPTY)));
    awaitUntil(
        "the initial heartbeat and append arrive", () -> to.rounds().contains(0L) && hasAppend(to));
    // A link can carry messages before the handler has recorded its admission.
    awaitUntil("the handshake is recorded", () -> !from.connected().isEmpty());
  }

  private static boolean hasAppend(TransportTestHost peer) {
    return peer.messages().stream().anyMatch(Message.AppendEntries.class::isInstance);
  }

  /// Builds an AppendEntries message for the entries, with a consistent previous entry ID.
  static Message append(TransportTestHost from, EntryBatch entries) {
    if (entries.isEmpty()) {
      return new Message.AppendEntries(from.id, 1, 1, EntryId.ZERO, entries, 0);
    }
    long first = entries.firstIndex();
    EntryId prev = first == 1 ? EntryId.ZERO : new EntryId(first - 1, entries.termAt(first));
    return new Message.AppendEntries(from.id, entries.last().term(), 1, prev, entries, 0);
  }

  /// Makes `from` dial `to` through a proxy. Skips the test if no proxy is available.
  final Cable connectThroughProxy(TransportTestHost from, TransportTestHost to) throws IOException {
    Cable cable = proxyTo(to);
    from.transport.peers(TransportTestHost.GROUP, Map.of(to.id, List.of(cable.address())));
    return cable;
  }

  /// Starts a proxy to the host. Skips the test if no proxy is available.
  final Cable proxyTo(TransportTestHost to) throws IOException {
    return proxyTo(to.transport.address());
  }

  /// Starts a proxy to the address. Skips the test if no proxy is available.
  final Cable proxyTo(String address) throws IOException {
    Cable cable = cable(address);
    assumeTrue(cable != null, "cable() provides no proxy for this transport");
    if (cable == null) {
      throw new AssertionError("unreachable: the assumption above aborts the test");
    }
    cables.add(cable);
    return cable;
  }

  /// Closes a proxy before the test ends.
  final void close(Cable cable) throws IOException {
    cables.remove(cable);
    cable.close();
  }

  /// Waits until both sides have logged one rejection that contains all the given strings. Does
  /// nothing if [#refusals] returns null.
  final void awaitRejectionLoggedOnBothSides(String... fragments) {
    List<String> known = refusals();
    if (known != null) {
      awaitUntil(
          "both sides log a rejection containing " + List.of(fragments),
          () -> refusalsContaining(fragments).size() >= 2);
      assertEquals(
          2,
          refusalsContaining(fragments).size(),
          () -> "each side must log the rejection once: " + refusalsContaining(fragments));
    }
  }

  private List<String> refusalsContaining(String... fragments) {
    List<String> known = refusals();
    return known == null
        ? List.of()
        : known.stream()
            .filter(line -> List.of(fragments).stream().allMatch(line::contains))
            .toList();
  }
}
