package io.bowline.raft.runtime.exec;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.logging.LogThrottle;
import io.bowline.raft.logging.NodeLogContext;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The one rule for every call into code that is not ours: whatever it throws costs that one call,
 * what it leaves on the thread is taken off, and it is told at once and then counted. Only memory
 * that has run out ends the node, for nobody knows what is done by half then. Safe from any thread.
 */
public final class UserCodeGuard {
  private static final GuardedLogger LOG = GuardedLogger.of(UserCodeGuard.class);
  private static final long TOLD_AGAIN_NANOS = 60_000_000_000L;
  private static final Set<String> CLEANED = ConcurrentHashMap.newKeySet();

  private final NodeEnvironment environment;
  private final NodeLogContext subject;
  private final Map<String, LogThrottle> throttles = new LinkedHashMap<>();
  private volatile Consumer<Throwable> fatal = cause -> {};

  /** For one node. */
  public UserCodeGuard(NodeEnvironment environment, GroupId group, NodeId node) {
    this.environment = environment;
    this.subject = new NodeLogContext(node, group);
  }

  /** The node, as its lines in the log name it. */
  public NodeLogContext subject() {
    return subject;
  }

  /** Ends the node when memory has run out. */
  public void onFatal(Consumer<Throwable> halt) {
    fatal = halt;
  }

  /** Calls; {@code seam} says in the log whose code it is. */
  public void call(String seam, Runnable code) {
    Throwable failure = attempt(code);
    if (failure != null) {
      threw(seam, failure);
    }
  }

  /**
   * Runs user code and clears the interrupt flag if that code set it.
   *
   * @return the exception or error that the code threw, or null
   */
  public static @Nullable Throwable attempt(Runnable code) {
    boolean interrupted = Thread.currentThread().isInterrupted();
    try {
      code.run();
      return null;
    } catch (Throwable e) {
      return e;
    } finally {
      clean(interrupted);
    }
  }

  /** What code of that seam threw: told, or counted if it was told less than a minute ago. */
  public void threw(String seam, Throwable cause) {
    tell(seam + " threw: the call is lost, the node goes on", cause);
  }

  /** The same in other words, each sentence counted by itself. */
  public void tell(String sentence, Throwable cause) {
    if (isFatal(cause)) {
      fatal.accept(cause);
    }
    long more = toTell(sentence);
    if (more >= 0) {
      LOG.about(subject).warn(cause, sentence, "more", more == 0 ? null : more);
    }
  }

  /** How many were not told since the last line; below 0 if this one is not told either. */
  private synchronized long toTell(String sentence) {
    return throttles
        .computeIfAbsent(sentence, key -> new LogThrottle(TOLD_AGAIN_NANOS))
        .acquire(environment.nanoTime());
  }

  /** Whether the process can be trusted no more: a stack that overflowed is whole again. */
  public static boolean isFatal(Throwable cause) {
    return cause instanceof VirtualMachineError && !(cause instanceof StackOverflowError);
  }

  /**
   * Takes off the thread what foreign code has left there; what stood before belongs to the owner
   * of the thread. A flag that stays closes the next file that this thread reads, and nothing that
   * parks ever sleeps again.
   */
  public static void clean(boolean interruptedBefore) {
    if (!interruptedBefore && Thread.currentThread().isInterrupted()) {
      boolean unused = Thread.interrupted();
    }
  }

  /** The same on a thread of ours, which nobody interrupts; told once for each kind of code. */
  public static void clean(String what) {
    if (Thread.interrupted() && CLEANED.add(what)) {
      LOG.warn(
          null,
          what + " left the interrupt flag set on a thread of ours: it was cleared",
          "thread",
          Thread.currentThread().getName());
    }
  }
}
