package io.bowline.raft.examples.counter;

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
 * A fault-injecting proxy for the connections from one node to another. While on hold, it delays
 * traffic in both directions without losing any. A partition looks the same to an application,
 * because TCP retransmits after it heals. Thread-safe.
 */
final class TcpProxy implements AutoCloseable {
  private final InetSocketAddress target;
  private final ServerSocket listener;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private final AtomicInteger dialled = new AtomicInteger();
  private boolean held; // guarded by this
  private volatile boolean refused;
  private volatile long life = Long.MAX_VALUE;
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
  void dieAfter(long bytes) {
    life = bytes;
  }

  /** Returns the number of connection attempts so far. */
  int dialled() {
    return dialled.get();
  }

  /** Clears all faults and delivers the delayed bytes. */
  synchronized void release() {
    held = false;
    refused = false;
    life = Long.MAX_VALUE;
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
        Socket near = listener.accept();
        dialled.incrementAndGet();
        if (refused) {
          reset(near);
          continue;
        }
        sockets.add(near);
        daemon("dial", () -> dial(near));
      }
    } catch (IOException e) {
      // the listener was closed: no more connections
    }
  }

  private void dial(Socket near) {
    Socket far = new Socket();
    sockets.add(far);
    try {
      awaitRelease(); // a partition also delays connection setup
      far.connect(target, 1_000);
      near.setTcpNoDelay(true);
      far.setTcpNoDelay(true);
      daemon("back", () -> pump(far, near));
      pump(near, far);
    } catch (IOException e) {
      drop(near, far); // the target is not listening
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
        long most = Math.max(0, life - carried);
        deliver(out, buffer, (int) Math.min(n, most));
        carried += n;
        if (n >= most) {
          reset(from, to);
        }
      }
      awaitRelease(); // a partition also delays the FIN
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

  private void daemon(String what, Runnable task) {
    Thread thread = new Thread(task, "proxy to " + target + " " + what);
    thread.setDaemon(true);
    thread.start();
  }
}
