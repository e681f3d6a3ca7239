package io.bowline.raft.grpc;

import com.google.common.net.InetAddresses;
import io.bowline.raft.grpc.internal.net.HostPort;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.function.Consumer;

/** Carries connections to an address, and shows each to a test that may end it. */
public final class TcpProxy implements AutoCloseable {
  private final ServerSocket listening =
      new ServerSocket(0, 50, InetAddresses.forString("127.0.0.1"));
  private final HostPort target;
  private final Consumer<Socket> accepted;

  /** {@code accepted} gets the dialler's side; when that ends, so does the other one. */
  public TcpProxy(String target, Consumer<Socket> accepted) throws IOException {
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
        Socket near = listening.accept();
        accepted.accept(near);
        Socket far = new Socket(target.host(), target.port());
        run(() -> pump(near, far));
        run(() -> pump(far, near));
      }
    } catch (IOException closed) {
      // nobody listens any more
    }
  }

  private static void pump(Socket from, Socket to) {
    try (from;
        to) {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException broken) {
      // so is the other way
    }
  }

  /** Who dials from now on is refused; what it carries goes on. */
  @Override
  public void close() throws IOException {
    listening.close();
  }
}
