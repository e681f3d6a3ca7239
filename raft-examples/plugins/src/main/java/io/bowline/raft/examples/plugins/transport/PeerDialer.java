package io.bowline.raft.examples.plugins.transport;

import io.bowline.raft.transport.TransportHandler;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps one connection to a peer open. After an attempt that the host did not admit, it doubles
/// its backoff and moves on to the peer's next address. Thread-safe.
final class PeerDialer implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerDialer.class);
  private static final long MIN_BACKOFF_MILLIS = 50;
  private static final long MAX_BACKOFF_MILLIS = 1_000;

  private final PeerHello hello;
  private final Network network;
  private final ConnectionRunner runner;
  private final RouteTable routes;
  private final TransportHandler handler;

  // Guarded by this.
  private List<String> addresses;
  private String address;
  private @Nullable PeerLink link;
  private boolean stopped;

  /// Creates a dialer for a non-empty list of addresses.
  PeerDialer(
      PeerHello hello,
      List<String> addresses,
      Network network,
      ConnectionRunner runner,
      RouteTable routes,
      TransportHandler handler) {
    this.hello = hello;
    this.addresses = List.copyOf(addresses);
    this.address = addresses.getFirst();
    this.network = network;
    this.runner = runner;
    this.routes = routes;
    this.handler = handler;
  }

  /// Replaces the addresses. Returns false, and changes nothing, if the one in use is missing.
  synchronized boolean updateAddresses(List<String> newAddresses) {
    if (!newAddresses.contains(address)) {
      return false;
    }
    addresses = List.copyOf(newAddresses);
    return true;
  }

  synchronized void stop() {
    stopped = true;
    if (link != null) {
      link.connection.close();
    }
  }

  @Override
  public void run() {
    long backoffMillis = MIN_BACKOFF_MILLIS;
    try {
      for (String target = target(); target != null; target = target()) {
        dial(target);
        backoffMillis =
            finishAttempt() ? MIN_BACKOFF_MILLIS : Math.min(2 * backoffMillis, MAX_BACKOFF_MILLIS);
        Thread.sleep(backoffMillis);
      }
    } catch (InterruptedException _) {
      // The transport is closed.
      Thread.currentThread().interrupt();
    }
  }

  private synchronized @Nullable String target() {
    return stopped ? null : address;
  }

  private void dial(String target) {
    try {
      runner.run(
          network.connect(target),
          connection -> {
            PeerLink opened = new PeerLink(connection, hello, true, routes);
            if (setLink(opened)) {
              opened.serve(handler);
            }
          });
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      LOG.debug("cannot connect to {} at {}: {}", hello.to(), target, e.toString());
    }
  }

  private synchronized boolean setLink(PeerLink opened) {
    link = opened;
    return !stopped;
  }

  /// Chooses the next attempt's address, and returns whether the host admitted this attempt.
  private synchronized boolean finishAttempt() {
    boolean admitted = link != null && link.wasAdmitted();
    link = null;
    if (!admitted) {
      address = addresses.get((addresses.indexOf(address) + 1) % addresses.size());
    }
    return admitted;
  }
}
