package io.bowline.raft.systemtests;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A fault-injecting proxy for the connections from one node to another. It imitates a partition by
 * holding back traffic in both directions without losing any. A real partition looks the same to an
 * application, because TCP retransmits the lost packets after it heals. Thread-safe.
 */
final class TcpProxy implements AutoCloseable {
  private final InetSocketAddress target;
  private final ServerSocket listener;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private final AtomicInteger connectionAttempts = new AtomicInteger();
  private boolean held; // guarded by this
  private volatile boolean refused;
  private volatile long byteLimit = Long.MAX_VALUE;
  private volatile boolean closed;

  TcpProxy(InetSocketAddress target) throws IOException {
    this.target = target;
    this.listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    daemon("accept", this::accept);
  }

  /** Returns the address to connect to in place of the target. */
  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  /** Suspends forwarding. No bytes are forwarded after this method returns. */
  synchronized void hold() {
    held = true;
  }

  /** Resets new connections as soon as they are accepted. */
  void refuse() {
    refused = true;
  }

  /** Resets each connection once it has carried {@code bytes} bytes in either direction. */
  void resetAfterBytes(long bytes) {
    byteLimit = bytes;
  }

  /** Returns the number of connection attempts so far. */
  int connectionAttempts() {
    return connectionAttempts.get();
  }

  /** Clears all faults and delivers the delayed bytes. */
  synchronized void release() {
    held = false;
    refused = false;
    byteLimit = Long.MAX_VALUE;
    notifyAll();
  }

  @Override
  public void close() throws IOException {
    closed = true;
    release();
    listener.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  private void accept() {
    try {
      while (true) {
        Socket inbound = listener.accept();
        connectionAttempts.incrementAndGet();
        if (refused) {
          reset(inbound);
          continue;
        }
        sockets.add(inbound);
        daemon("dial", () -> dial(inbound));
      }
    } catch (IOException e) {
      // the listener was closed: no more connections
    }
  }

  private void dial(Socket inbound) {
    Socket outbound = new Socket();
    sockets.add(outbound);
    try {
      // Wait while a partition is being simulated, because a real one also delays new connections.
      awaitRelease();
      outbound.connect(target, 1_000);
      inbound.setTcpNoDelay(true);
      outbound.setTcpNoDelay(true);
      daemon("back", () -> pump(outbound, inbound));
      pump(inbound, outbound);
    } catch (IOException e) {
      drop(inbound, outbound); // the target is not listening
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void pump(Socket from, Socket to) {
    byte[] buffer = new byte[64 << 10];
    try {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      long carried = 0;
      for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
        long remaining = Math.max(0, byteLimit - carried);
        deliver(out, buffer, (int) Math.min(n, remaining));
        carried += n;
        if (n >= remaining) {
          reset(from, to);
        }
      }
      // Wait while a partition is being simulated, because a real one also delays the close (TCP
      // FIN).
      awaitRelease();
    } catch (IOException e) {
      // One side has failed; both sockets are closed below.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    drop(from, to);
  }

  /** Writes under the lock, so that no write is in progress when {@link #hold} returns. */
  private synchronized void deliver(OutputStream out, byte[] bytes, int length)
      throws IOException, InterruptedException {
    while (held && !closed) {
      wait();
    }
    out.write(bytes, 0, length);
  }

  private synchronized void awaitRelease() throws InterruptedException {
    while (held && !closed) {
      wait();
    }
  }

  /** Closes the sockets with a TCP RST. */
  private void reset(Socket... ends) throws IOException {
    for (Socket socket : ends) {
      sockets.remove(socket);
      if (!socket.isClosed()) {
        socket.setSoLinger(true, 0);
        socket.close();
      }
    }
  }

  private void drop(Socket... pair) {
    for (Socket socket : pair) {
      sockets.remove(socket);
      try {
        socket.close();
      } catch (IOException e) {
        // The socket is being discarded, so a failed close does not matter.
      }
    }
  }

  private void daemon(String role, Runnable task) {
    Thread thread = new Thread(task, "proxy to " + target + " " + role);
    thread.setDaemon(true);
    thread.start();
  }
}
