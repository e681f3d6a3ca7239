package io.bowline.raft.testkit.junit.conformance;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A loopback TCP proxy that can stall or break its connections. Thread-safe. */
final class TcpFaultProxy implements Cable {
  private static final int BUFFER = 16 << 10;

  private final ServerSocket server;
  private final int port;
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final Object stallLock = new Object();
  private long heldAfterBytes = Long.MAX_VALUE;
  private boolean closed;

  TcpFaultProxy(String target) throws IOException {
    this.port = Integer.parseInt(target.substring(target.lastIndexOf(':') + 1));
    this.server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    startDaemon(this::accept);
  }

  @Override
  public String address() {
    return "127.0.0.1:" + server.getLocalPort();
  }

  @Override
  public void holdAfter(long bytes) {
    synchronized (stallLock) {
      heldAfterBytes = bytes;
      stallLock.notifyAll();
    }
  }

  @Override
  public void cut() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
    sockets.clear();
  }

  private interface IoTask {
    void run() throws IOException, InterruptedException;
  }

  private static void startDaemon(IoTask task) {
    Thread thread =
        new Thread(
            () -> {
              try {
                task.run();
              } catch (IOException | InterruptedException expected) {
                // The socket is closed, so this thread has no more work.
              }
            },
            "conformance-cable");
    thread.setDaemon(true);
    thread.start();
  }

  private void accept() throws IOException {
    while (true) {
      Socket in = server.accept();
      try {
        Socket out = new Socket(InetAddress.getLoopbackAddress(), port);
        in.setTcpNoDelay(true);
        out.setTcpNoDelay(true);
        sockets.add(in);
        sockets.add(out);
        startDaemon(() -> pump(in, out));
        startDaemon(() -> pump(out, in));
      } catch (IOException e) {
        in.close();
      }
    }
  }

  private void pump(Socket from, Socket to) throws IOException, InterruptedException {
    try (from;
        to) {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      byte[] buffer = new byte[BUFFER];
      long bytesRead = 0;
      for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
        bytesRead += n;
        waitWhileStalled(bytesRead);
        out.write(buffer, 0, n);
      }
    }
  }

  private void waitWhileStalled(long bytesRead) throws InterruptedException, IOException {
    synchronized (stallLock) {
      while (bytesRead > heldAfterBytes && !closed) {
        stallLock.wait();
      }
      if (closed) {
        throw new IOException("closed");
      }
    }
  }

  @Override
  public void close() throws IOException {
    synchronized (stallLock) {
      closed = true;
      stallLock.notifyAll();
    }
    server.close();
    cut();
  }
}
