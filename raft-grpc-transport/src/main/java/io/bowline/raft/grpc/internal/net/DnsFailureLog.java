package io.bowline.raft.grpc.internal.net;

import io.bowline.raft.logging.GuardedLogger;
import io.grpc.Status;
import java.util.Arrays;
import java.util.logging.Filter;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/**
 * Says once a minute, with a count, that a name does not resolve. gRPC says it at each attempt,
 * through {@code java.util.logging}: those of its lines are dropped, and no others.
 */
public final class DnsFailureLog implements Filter {
  /** Held, for a logger that nobody holds forgets its filter. */
  private static final Logger GRPC = Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

  private static final ThrottledWarnings WARNINGS =
      new ThrottledWarnings(GuardedLogger.of(DnsFailureLog.class), System::nanoTime);

  /** Marks a status as one of ours. */
  private static final class Unresolved extends Exception {
    private static final long serialVersionUID = 1L;

    Unresolved() {
      super(null, null, false, false);
    }
  }

  private final @Nullable Filter before;

  private DnsFailureLog(@Nullable Filter before) {
    this.before = before;
  }

  /** Why nobody can be dialled there; told to the log, too. */
  static Status status(HostPort where, String why) {
    install();
    // Not by the resolver's reason: it has other words when the JVM remembers the failure.
    WARNINGS.warn("a name does not resolve", where, "no address is known for it");
    return Status.UNAVAILABLE
        .withDescription("no address of " + where + " is known: " + why)
        .withCause(new Unresolved());
  }

  /** Each time, for whoever configures logging may have replaced it. */
  private static synchronized void install() {
    Filter now = GRPC.getFilter();
    if (!(now instanceof DnsFailureLog)) {
      GRPC.setFilter(new DnsFailureLog(now));
    }
  }

  @Override
  public boolean isLoggable(LogRecord line) {
    Object[] parameters = line.getParameters();
    boolean isOurs =
        parameters != null
            && Arrays.stream(parameters)
                .anyMatch(
                    one -> one instanceof Status status && status.getCause() instanceof Unresolved);
    return !isOurs && (before == null || before.isLoggable(line));
  }
}
