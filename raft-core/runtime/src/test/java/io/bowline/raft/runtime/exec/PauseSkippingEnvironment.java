package io.bowline.raft.runtime.exec;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// The production environment, with a clock that skips pauses of the JVM and that a test can
/// advance.
///
/// The timer thread reads the clock every few milliseconds. A longer gap between two readings means
/// that the JVM had no CPU, so the clock counts only its beginning. A pause therefore expires no
/// timeout. Thread-safe.
public final class PauseSkippingEnvironment extends ForwardingEnvironment {
  private static final long TICK_NANOS = 5_000_000;
  private static final long MAX_GAP_NANOS = 2 * TICK_NANOS;

  private final NodeEnvironment real;
  private final Set<Timer> pending = ConcurrentHashMap.newKeySet();

  // Guarded by this.
  private long lastRealNanos;
  private long nowNanos;

  public PauseSkippingEnvironment(String name) {
    this(name, null, new FileDisk());
  }

  /// Takes the arguments of [NodeEnvironment#real].
  public PauseSkippingEnvironment(String name, @Nullable Executor callbacks, Disk disk) {
    this(NodeEnvironment.real(name, callbacks, disk));
  }

  private PauseSkippingEnvironment(NodeEnvironment real) {
    super(real);
    this.real = real;
    tick();
  }

  private void tick() {
    var _ = nanoTime();
    Runnable _ = real.schedule(real.nanoTime() + TICK_NANOS, this::tick);
  }

  @Override
  public synchronized long nanoTime() {
    long realNanos = real.nanoTime();
    nowNanos += Math.min(realNanos - lastRealNanos, MAX_GAP_NANOS);
    lastRealNanos = realNanos;
    return nowNanos;
  }

  /// Moves the clock forward. The timers that become due run on the timer thread.
  public void advance(Duration time) {
    synchronized (this) {
      nowNanos += time.toNanos();
    }
    pending.forEach(Timer::arm);
  }

  @Override
  public Runnable schedule(long deadlineNanos, Runnable task) {
    Timer timer = new Timer(deadlineNanos, task);
    pending.add(timer);
    timer.arm();
    return timer::cancel;
  }

  @Override
  public void close() {
    real.close();
  }

  /// A real timer that is set again whenever the two clocks have drifted apart.
  private final class Timer {
    private final long deadlineNanos;
    private final Runnable task;
    private Runnable disarm = () -> {};

    Timer(long deadlineNanos, Runnable task) {
      this.deadlineNanos = deadlineNanos;
      this.task = task;
    }

    synchronized void arm() {
      disarm.run();
      if (pending.contains(this)) {
        long delayNanos = deadlineNanos - nanoTime();
        disarm = real.schedule(real.nanoTime() + delayNanos, this::fire);
      }
    }

    private void fire() {
      if (nanoTime() < deadlineNanos) {
        arm();
      } else if (pending.remove(this)) {
        task.run();
      }
    }

    synchronized void cancel() {
      pending.remove(this);
      disarm.run();
    }
  }
}
