package io.bowline.raft.grpc.internal.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.Authorizer;
import io.bowline.raft.grpc.Caller;
import io.bowline.raft.grpc.TransportBudget;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.net.SystemScheduler;
import io.bowline.raft.grpc.internal.net.ThrottledWarnings;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.logging.GuardedLogger;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/// Tests which connections are read while a pool is over its byte budget. Everything runs on the
/// test thread.
class ConnectionResourcePoolTest {
  private static final long MIB = 1 << 20;
  private static final TransportBudget BUDGET = TransportBudget.defaults();

  private final SystemScheduler timer = new SystemScheduler("closed");
  private final StreamAdmission admission =
      new StreamAdmission(
          TransportLimits.defaults().with(1, 1, BUDGET, 5),
          new AccessControl(null, null, Authorizer.ALL_GROUPS),
          new ThrottledWarnings(GuardedLogger.of(ConnectionResourcePoolTest.class), () -> 0),
          timer);
  private final Queue<Runnable> tasks = new ArrayDeque<>();

  /// A fake incoming connection with one stream, through which a test feeds bytes into the pool.
  private final class Sender implements AcceptedConnection.SocketControl {
    private final AcceptedStream stream;
    private boolean isRead = true;
    private long sent;

    Sender() throws AccessControl.RejectedException {
      AcceptedConnection connection =
          new AcceptedConnection(admission, admission.addressLimiter.admit("127.0.0.1"), this);
      stream =
          Objects.requireNonNull(
              connection.openStream(admission.clients, new Caller(Caller.Role.CLIENT, "c")));
      assertThat(stream.onHello()).isTrue();
    }

    /// Sends frames until reads are paused or the total reaches `bytes`.
    void sendUpTo(long bytes) {
      for (; isRead && sent < bytes; sent += 16_384) {
        stream.addReceived(16_384);
      }
    }

    /// Completes a message of the given size, which releases its bytes.
    void endMessage(long bytes) {
      stream.addReceived(-bytes);
      while (!tasks.isEmpty()) {
        tasks.remove().run();
      }
    }

    @Override
    public void execute(Runnable task) {
      tasks.add(task);
    }

    @Override
    public Runnable schedule(long nanos, Runnable task) {
      return () -> {};
    }

    @Override
    public void widenWindow(int streamId, int bytes) {}

    @Override
    public void setReading(boolean on) {
      isRead = on;
    }

    @Override
    public void close() {
      throw new AssertionError("closed");
    }
  }

  private List<Sender> senders(int count) throws AccessControl.RejectedException {
    timer.close(); // Disable the stall checks, so that no connection is closed.
    List<Sender> all = new ArrayList<>();
    while (all.size() < count) {
      all.add(new Sender());
    }
    return all;
  }

  @Test
  void oneConnectionCanFinishItsMessageWhileOthersFillTheMemoryBudget()
      throws AccessControl.RejectedException {
    List<Sender> all = senders(40);
    long message = 48 * MIB;
    all.forEach(sender ->
        sender.sendUpTo(sender == all.get(0) || sender == all.get(1) ? message - MIB : 2 * MIB));
    assertThat(admission.clients.receivedBytes())
        .isGreaterThan(BUDGET.bytes() + NetworkInputChecks.MAX_INBOUND_BYTES);

    for (Sender sender : all) {
      sender.sendUpTo(message);
      assertThat(sender.sent).isEqualTo(message);
      sender.endMessage(message);
    }

    assertThat(admission.clients.receivedBytes()).isZero();
    assertThat(admission.clients.lentBytes()).isZero();
  }

  @Test
  void memoryStaysBoundedWhenConnectionsTakeTurnsExceedingTheirLimit()
      throws AccessControl.RejectedException {
    List<Sender> all = senders(40);
    all.forEach(sender -> sender.sendUpTo(BUDGET.bytes() / 40));

    for (int round = 0; round < 3; round++) {
      for (Sender sender : all) {
        sender.sendUpTo(60 * MIB);
        sender.endMessage(8);
      }
    }

    assertThat(admission.clients.receivedBytes())
        .isBetween(BUDGET.bytes(), BUDGET.bytes() + NetworkInputChecks.MAX_INBOUND_BYTES + 2 * MIB);
  }
}
