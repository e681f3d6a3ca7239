package io.bowline.raft.testkit.tcp;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/// A fault-injecting TCP proxy on the loopback interface. It imitates a partition by holding back
/// traffic in both directions without losing any. A real partition looks the same to an
/// application, because TCP retransmits the lost packets after it heals. Thread-safe.
public final class TcpProxy implements AutoCloseable {
  private final InetSocketAddress target;
  private final ServerSocket listener;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private final AtomicInteger connectionAttempts = new AtomicInteger();
  private final Consumer<Socket> accepted;

  // Guarded by this.
  private boolean held;
  private long heldAfterBytes = Long.MAX_VALUE;
  private int writesInProgress;

  private volatile Duration firstReplyDelay = Duration.ZERO;
  private volatile boolean refused;
  private volatile long byteLimit = Long.MAX_VALUE;
  private volatile boolean closed;

  /// Starts a proxy for the `host:port` of a server on this machine.
  public TcpProxy(String target) throws IOException {
    this(target, _ -> {});
  }

  /// Starts a proxy that passes each client-side socket to `accepted`. Closing such a socket also
  /// closes the target's side.
  public TcpProxy(String target, Consumer<Socket> accepted) throws IOException {
    int port = Integer.parseInt(target.substring(target.lastIndexOf(':') + 1));
    this.target = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    this.accepted = accepted;
    this.listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    daemon("accept", this::accept);
  }

  /// Returns the address to connect to in place of the target.
  public String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  /// Suspends forwarding. No bytes are forwarded after this method returns.
  public synchronized void hold() {
    held = true;
    try {
      while (writesInProgress > 0) {
        wait();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /// Stalls each direction of each connection once it has carried more than `bytes`.
  public synchronized void holdAfter(long bytes) {
    heldAfterBytes = bytes;
    notifyAll();
  }

  /// Holds back the target's first bytes on each new connection for the given time.
  public void delayFirstReply(Duration delay) {
    firstReplyDelay = delay;
  }

  /// Closes all current connections. The proxy still accepts new ones.
  public void cut() {
    drop(sockets.toArray(Socket[]::new));
  }

  /// Resets new connections as soon as they are accepted.
  public void refuse() {
    refused = true;
  }

  /// Resets each connection once it has carried `bytes` bytes in either direction.
  public void resetAfterBytes(long bytes) {
    byteLimit = bytes;
  }

  /// Returns the number of connection attempts so far.
  public int connectionAttempts() {
    return connectionAttempts.get();
  }

  /// Clears all faults and delivers the delayed bytes.
  public synchronized void release() {
    held = false;
    heldAfterBytes = Long.MAX_VALUE;
    refused = false;
    byteLimit = Long.MAX_VALUE;
    notifyAll();
  }

  @Override
  public void close() throws IOException {
    closed = true;
    release();
    listener.close();
    cut();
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
        accepted.accept(inbound);
        daemon("dial", () -> dial(inbound));
      }
    } catch (IOException _) {
      // the listener was closed: no more connections
    }
  }

  private void dial(Socket inbound) {
    Socket outbound = new Socket();
    sockets.add(outbound);
    try {
      // Wait while a partition is being simulated, because a real one also delays new connections.
      awaitRelease(0);
      outbound.connect(target, 1_000);
      inbound.setTcpNoDelay(true);
      outbound.setTcpNoDelay(true);
      daemon("back", () -> pump(outbound, inbound, firstReplyDelay));
      pump(inbound, outbound, Duration.ZERO);
    } catch (IOException _) {
      drop(inbound, outbound); // the target is not listening
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void pump(Socket from, Socket to, Duration delay) {
    byte[] buffer = new byte[16 << 10];
    try {
      Thread.sleep(delay.toMillis());
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      long carried = 0;
      for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
        long remaining = Math.max(0, byteLimit - carried);
        carried += n;
        deliver(out, buffer, (int) Math.min(n, remaining), carried);
        if (n >= remaining) {
          reset(from, to);
        }
      }
      // Wait while a partition is being simulated, because a real one also delays the close (TCP
      // FIN).
      awaitRelease(0);
    } catch (IOException _) {
      // One side has failed; both sockets are closed below.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    drop(from, to);
  }

  /// Writes outside the lock, so that a slow reader does not stall the other connections.
  private void deliver(OutputStream out, byte[] bytes, int length, long carried)
      throws IOException, InterruptedException {
    synchronized (this) {
      awaitRelease(carried);
      writesInProgress++;
    }
    try {
      out.write(bytes, 0, length);
    } finally {
      synchronized (this) {
        writesInProgress--;
        notifyAll();
      }
    }
  }

  /// Waits while traffic is held for a direction that has carried this many bytes.
  private synchronized void awaitRelease(long carried) throws IOException, InterruptedException {
    while ((held || carried > heldAfterBytes) && !closed) {
      wait();
    }
    if (closed) {
      throw new IOException("the proxy is closed");
    }
  }

  /// Closes the sockets with a TCP RST.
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
      } catch (IOException _) {
        // The socket is being discarded, so a failed close does not matter.
      }
    }
  }

  private void daemon(String role, Runnable task) {
    Thread.ofPlatform().daemon().name("proxy to " + target + " " + role).start(task);
  }
}
