package io.bowline.raft.grpc;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// A TCP forwarder on loopback that accepts bytes at once, and delivers them at a limited rate.
final class SlowTunnel implements AutoCloseable {
  final AtomicInteger connections = new AtomicInteger();

  /// The sockets that the caller or the target has closed.
  final AtomicInteger closedSockets = new AtomicInteger();

  final AtomicLong acceptedBytes = new AtomicLong();

  /// Whether the tunnel silently drops everything, including the closing of a socket.
  volatile boolean dead;

  private final ServerSocket listener;
  private final int bytesPerSecond;

  SlowTunnel(String target, int bytesPerSecond) throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    int port = Integer.parseInt(target.substring(target.lastIndexOf(':') + 1));
    this.listener = new ServerSocket(0, 50, loopback);
    this.bytesPerSecond = bytesPerSecond;
    start(() -> {
      while (true) {
        Socket near = listener.accept();
        Socket far = new Socket(loopback, port);
        connections.incrementAndGet();
        start(() -> forward(near, far));
        start(() -> forward(far, near));
      }
    });
  }

  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  private boolean forward(Socket from, Socket to) throws IOException {
    ScheduledExecutorService link = Executors.newSingleThreadScheduledExecutor();
    // Timers may fire out of order, so each delivers the oldest bytes.
    Queue<byte[]> queued = new ConcurrentLinkedQueue<>();
    byte[] buffer = new byte[8 << 10];
    long dueNanos = System.nanoTime();
    try (from) {
      for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
        queued.add(Arrays.copyOf(buffer, count));
        acceptedBytes.addAndGet(count);
        dueNanos = Math.max(dueNanos, System.nanoTime()) + count * 1_000_000_000L / bytesPerSecond;
        Future<?> _ =
            link.schedule(
                () -> deliver(queued.remove(), to),
                dueNanos - System.nanoTime(),
                TimeUnit.NANOSECONDS);
      }
      return true;
    } finally {
      closedSockets.incrementAndGet();
      link.shutdownNow();
      if (!dead) {
        to.close();
      }
    }
  }

  private boolean deliver(byte[] bytes, Socket to) throws IOException {
    if (!dead) {
      to.getOutputStream().write(bytes);
    }
    return true;
  }

  /// Runs a task until one of its sockets is closed.
  private static void start(Callable<?> task) {
    var thread = Executors.newSingleThreadExecutor();
    var _ = thread.submit(task);
    thread.shutdown();
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
