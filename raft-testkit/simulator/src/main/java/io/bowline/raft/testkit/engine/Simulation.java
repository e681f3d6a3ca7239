package io.bowline.raft.testkit.engine;

import io.bowline.raft.logging.CauseChain;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.runtime.exec.ExceptionRedactor;
import io.bowline.raft.runtime.exec.FailureTracker;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.simulation.Thrown;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// A deterministic discrete-event simulation, driven by a seed and virtual time. Every task, timer,
/// delivery and fault is an event in one queue. Not thread-safe: events run on the calling thread.
///
/// The event loop enforces these checks:
///
/// - `SPINS`: at most 200,000 events run without time advancing.
/// - `FOREIGN_CONTAINED`: no exception injected into user code escapes a node's task.
/// - `THREAD_CLEAN`: an interrupt set by user code is cleared before the task ends.
public final class Simulation {
  /// More events than this at one instant indicate a livelock.
  private static final int MAX_EVENTS_PER_INSTANT = 200_000;

  private final long seed;
  private final Prng random;
  private final EventQueue queue;
  private final Trace trace;
  private final Marks marks = new Marks();
  private final WorldCounts counts = new WorldCounts();
  private RunObserver observer = RunObserver.NONE;
  private final CRC32C crc = new CRC32C();
  private final byte[] scratch = new byte[4096];
  private long now;
  private @Nullable StageExecutor running;
  private @Nullable SimulationFailure failure;
  private boolean checkInterrupt;
  private int eventsAtInstant;
  private final GuardedLogger.Diversion log =
      new GuardedLogger.Diversion() {
        @Override
        public void line(String level, Supplier<String> text) {
          logged(level, text);
        }

        @Override
        public void exception(Throwable cause) {
          CauseChain.of(cause).stream()
              .filter(one -> !ExceptionRedactor.hasSafeMessage(one))
              .forEach(one -> loggedExceptions.put(ExceptionRedactor.redact(one), one));
        }
      };

  /// The latest logged exception for each redacted text. A text precedes those that it contains.
  private final Map<String, Throwable> loggedExceptions =
      new TreeMap<>(Comparator.comparingInt(String::length).reversed().thenComparing(text -> text));

  private boolean capturingLogs;

  /// Creates a simulation without a text trace.
  public Simulation(long seed) {
    this(seed, null);
  }

  /// Creates a simulation.
  ///
  /// @param text receives one trace line per event; may be null
  public Simulation(long seed, @Nullable Appendable text) {
    this.seed = seed;
    this.random = new Prng(seed);
    this.queue = new EventQueue(random.split("ties"));
    this.trace = new Trace(text);
  }

  /// Returns the seed, which determines the whole run.
  public long seed() {
    return seed;
  }

  /// Returns a new, independent random stream derived from the seed and `purpose`.
  public Prng random(String purpose) {
    return random.split(purpose);
  }

  /// Returns the simulated nanoseconds since the start. Nodes see only their own drifting clocks.
  public long now() {
    return now;
  }

  /// Returns the counters of the rare events that have occurred in this run.
  public Marks marks() {
    return marks;
  }

  /// Returns the event and message counters of each machine.
  public WorldCounts counts() {
    return counts;
  }

  /// The observer of this run.
  public RunObserver observer() {
    return observer;
  }

  /// Returns whether an observer is set. Without one, callers can skip formatting descriptions.
  @SuppressWarnings("ReferenceEquality") // compares identities
  public boolean isObserved() {
    return observer != RunObserver.NONE;
  }

  public void observe(RunObserver newObserver) {
    observer = newObserver;
  }

  /// Returns the trace of the events so far.
  public Trace trace() {
    return trace;
  }

  public long checksum(byte[] bytes) {
    crc.reset();
    crc.update(bytes, 0, bytes.length);
    return crc.getValue();
  }

  public long checksum(ByteBuffer bytes) {
    crc.reset();
    // CRC32C would allocate a buffer of its own for each read-only buffer.
    while (bytes.hasRemaining()) {
      int count = Math.min(bytes.remaining(), scratch.length);
      bytes.get(scratch, 0, count);
      crc.update(scratch, 0, count);
    }
    return crc.getValue();
  }

  public void at(long time, Event event) {
    queue.add(event, Math.max(time, now));
  }

  /// Schedules an action that belongs to no simulated process, so crashes and pauses do not affect
  /// it. `slot` (a machine index, or -1 for none) and `what` label it in the trace.
  public Event world(long time, int slot, String what, Runnable action) {
    Event event =
        new Event(Event.Kind.WORLD, slot) {
          @Override
          public void happen() {
            action.run();
          }

          @Override
          public String describe() {
            return what;
          }
        };
    at(time, event);
    return event;
  }

  /// Runs for the given length of simulated time.
  public void run(Duration length) {
    runUntil(now + length.toNanos());
  }

  /// Runs all events due by `end`, in nanoseconds, and advances simulated time to it.
  public void runUntil(long end) {
    withLogCapture(() -> {
      boolean more = true;
      while (more) {
        more = stepBefore(end);
      }
    });
    now = end;
  }

  /// Runs the next event if it is due at or before `end`.
  ///
  /// @return false if no event is due
  public boolean stepBefore(long end) {
    Event event = queue.peek();
    while (event != null && event.time() <= end) {
      queue.poll();
      ProcessLifetime life = event.life();
      if (event.isCancelled()) {
        event = queue.peek();
      } else if (life != null && life.pausedUntil() > event.time()) {
        // The process is paused, so defer the event until it resumes.
        queue.add(event, life.pausedUntil());
        event = queue.peek();
      } else {
        eventsAtInstant = event.time() == now ? eventsAtInstant + 1 : 0;
        now = event.time();
        if (eventsAtInstant > MAX_EVENTS_PER_INSTANT) {
          throw failure(
              "SPINS",
              "livelock: simulated time is not advancing, at slot "
                  + event.slot()
                  + ": "
                  + event.describe());
        }
        step(event);
        return true;
      }
    }
    return false;
  }

  private void step(Event event) {
    if (event.kind() != Event.Kind.INJECTION) {
      trace.event(event);
      counts.event(event);
    }
    if (capturingLogs) {
      event.happen();
    } else {
      withLogCapture(event::happen);
    }
    if (checkInterrupt) {
      requireNotInterrupted(event);
    }
    if (failure != null) {
      throw failure;
    }
  }

  /// Runs code with its log output redirected to this simulation.
  private void withLogCapture(Runnable code) {
    if (capturingLogs) {
      code.run();
      return;
    }
    GuardedLogger.Diversion before = GuardedLogger.divert(log);
    capturingLogs = true;
    try {
      code.run();
    } finally {
      capturingLogs = false;
      GuardedLogger.divert(before);
    }
  }

  private void logged(String level, Supplier<String> text) {
    if (trace.isWritten() || isObserved()) {
      String line = text.get();
      trace.line(now, -1, level + " " + line);
      observer.logged(now, level, line);
    }
  }

  /// Completes a halt reason or a refusal with the messages that the node has only logged.
  public String withExceptionMessages(String redacted) {
    String text = redacted;
    for (Map.Entry<String, Throwable> logged : loggedExceptions.entrySet()) {
      text = text.replace(logged.getKey(), FailureTracker.describe(logged.getValue()));
    }
    return text;
  }

  /// Makes the run fail unless the library has cleared the thread's interrupt flag by the end of
  /// the current event. Called when simulated user code has set the flag.
  public void mustBeClean() {
    checkInterrupt = true;
  }

  private void requireNotInterrupted(Event event) {
    checkInterrupt = false;
    if (Thread.interrupted()) {
      throw failure("THREAD_CLEAN", "the interrupt flag is still set after " + event.describe());
    }
  }

  /// Runs code of a simulated process. Catches [ProcessDied], and fails the run if an exception
  /// injected into user code escapes.
  public void run(Runnable code) {
    try {
      withLogCapture(code);
    } catch (ProcessDied _) {
      trace.line(now, -1, "unwound");
    } catch (Exception | Error thrown) {
      if (failure == null && Thrown.isForeign(thrown)) {
        throw failure(
            "FOREIGN_CONTAINED",
            "an exception from user code escaped and would kill a node thread: " + thrown);
      }
      throw thrown;
    }
  }

  /// Runs code of a simulated process as a task of the given executor.
  void runOn(StageExecutor executor, Runnable code) {
    running = executor;
    try {
      run(code);
    } finally {
      running = null;
    }
  }

  /// Returns the simulated executor that is running the current code, or null if there is none, as
  /// during node startup.
  public @Nullable StageExecutor running() {
    return running;
  }

  /// Records a failed check and returns the error to throw. The first failure ends the run after
  /// the current event, even if the code under test catches it.
  public SimulationFailure failure(String check, String what) {
    SimulationFailure made =
        new SimulationFailure(seed, check, trace.events(), now, withExceptionMessages(what));
    if (failure == null) {
      failure = made;
      observer.failed(made);
    }
    return made;
  }
}
