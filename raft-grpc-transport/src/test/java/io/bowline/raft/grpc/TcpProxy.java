package io.bowline.raft.grpc;

import com.google.common.net.InetAddresses;
import io.bowline.raft.grpc.internal.net.HostPort;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Forwards TCP connections to a target, and exposes each one so that a test can close it. */
public final class TcpProxy implements AutoCloseable {
  private final ServerSocket listening =
      new ServerSocket(0, 50, InetAddresses.forString("127.0.0.1"));
  private final HostPort target;
  private final Executor afterDelay;
  private final Consumer<Socket> accepted;

  /** {@code accepted} receives each client-side socket. Closing it also closes the target side. */
  public TcpProxy(String target, Consumer<Socket> accepted) throws IOException {
    this(target, Duration.ZERO, accepted);
  }

  /** Creates a proxy that holds back the target's first bytes on each connection. */
  public TcpProxy(String target, Duration firstReplyDelay, Consumer<Socket> accepted)
      throws IOException {
    this.afterDelay =
        CompletableFuture.delayedExecutor(
            firstReplyDelay.toNanos(), TimeUnit.NANOSECONDS, TcpProxy::run);
    this.target = HostPort.parse("target", target);
    this.accepted = accepted;
    run(this::accept);
  }

  public String address() {
    return "127.0.0.1:" + listening.getLocalPort();
  }

  private static void run(Runnable task) {
    Thread thread = new Thread(task, "relay");
    thread.setDaemon(true);
    thread.start();
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listening.accept();
        accepted.accept(client);
        Socket upstream = new Socket(target.host(), target.port());
        run(() -> pump(client, upstream));
        afterDelay.execute(() -> pump(upstream, client));
      }
    } catch (IOException closed) {
      // The proxy or its target has closed.
    }
  }

  private static void pump(Socket from, Socket to) {
    try (from;
        to) {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException broken) {
      // Both sockets are now closed, which also stops the opposite direction.
    }
  }

  /** Refuses new connections. Existing connections continue. */
  @Override
  public void close() throws IOException {
    listening.close();
  }
}
