package io.bowline.raft.grpc.internal.limit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.grpc.TransportBudget;
import io.bowline.raft.grpc.internal.net.Scheduler;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Explores interleavings of two event loops whose connections share a full byte budget.
@Tag("long")
class ByteBudgetLincheckTest {
  private static final int INTERLEAVINGS = 500;
  private static final TransportBudget BUDGET = TransportBudget.defaults();
  private static final long OVER_SHARE = BUDGET.bytes() / 2 + 1;

  /// Never runs the periodic sweep, which would hide a lost wake-up.
  private static final class StoppedTimer implements Scheduler {
    @Override
    public long nanoTime() {
      return 0;
    }

    @Override
    public void after(long nanos, Runnable task) {}

    @Override
    public void close() {}
  }

  private static final class Connection implements AcceptedConnection.SocketControl {
    final Queue<Runnable> eventLoop = new ConcurrentLinkedQueue<>();
    final ConnectionMemoryAccount account;
    boolean reading = true;

    Connection(ConnectionResourcePool pool) {
      account = new ConnectionMemoryAccount(pool, this, this::close);
      assertTrue(pool.tryAddConnection(account));
    }

    void receive() {
      account.addReceived(OVER_SHARE);
    }

    void deliver() {
      account.addReceived(-OVER_SHARE);
    }

    @Override
    public void execute(Runnable task) {
      eventLoop.add(task);
    }

    @Override
    public Runnable schedule(long nanos, Runnable task) {
      return () -> {};
    }

    @Override
    public void widenWindow(int streamId, int bytes) {}

    @Override
    public void setReading(boolean on) {
      reading = on;
    }

    @Override
    public void close() {
      throw new AssertionError("the connection was closed");
    }
  }

  private static ConnectionResourcePool fullPool() {
    ConnectionResourcePool pool = new ConnectionResourcePool(BUDGET, new StoppedTimer());
    pool.addReceived(BUDGET.bytes());
    return pool;
  }

  /// Lincheck reads private fields by reflection.
  @BeforeAll
  static void openPackages() {
    Module own = ByteBudgetLincheckTest.class.getModule();
    own.getPackages().forEach(name -> own.addOpens(name, Lincheck.class.getModule()));
  }

  @Test
  void exactlyOneConnectionReadsBeyondItsShare() {
    Lincheck.runConcurrentTest(
        INTERLEAVINGS,
        () -> {
          ConnectionResourcePool pool = fullPool();
          Connection first = new Connection(pool);
          Connection second = new Connection(pool);
          concurrently(first::receive, second::receive);
          assertTrue(first.reading != second.reading);
        });
  }

  @Test
  void waitingConnectionResumesWhenTheBorrowerDelivers() {
    Lincheck.runConcurrentTest(
        INTERLEAVINGS,
        () -> {
          ConnectionResourcePool pool = fullPool();
          Connection first = new Connection(pool);
          Connection second = new Connection(pool);
          first.receive();
          concurrently(first::deliver, second::receive);
          second.eventLoop.forEach(Runnable::run);
          assertTrue(second.reading);

          second.deliver();
          assertEquals(BUDGET.bytes(), pool.receivedBytes());
          assertEquals(0, pool.lentBytes());
        });
  }

  @Test
  void replyThatRacesWithTheEndOfItsStreamLeaksNoBytes() {
    Lincheck.runConcurrentTest(
        INTERLEAVINGS,
        () -> {
          ConnectionResourcePool pool = fullPool();
          ConnectionMemoryAccount.UnsentBytes stream =
              new Connection(pool).account.newUnsentBytes();
          concurrently(() -> stream.onQueued(1 << 20), stream::release);
          assertEquals(0, pool.unsentBytes());
        });
  }

  private static void concurrently(Runnable first, Runnable second) {
    Thread other = new Thread(second);
    other.start();
    first.run();
    try {
      other.join();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
