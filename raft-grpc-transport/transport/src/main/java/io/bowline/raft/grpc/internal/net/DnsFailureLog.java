package io.bowline.raft.grpc.internal.net;

import io.bowline.raft.logging.GuardedLogger;
import io.grpc.Status;
import java.util.Arrays;
import java.util.logging.Filter;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Logs DNS failures at most once a minute per address, with a count. It also filters out the
/// `java.util.logging` warning that gRPC writes for each of these failures, leaving other records
/// alone.
public final class DnsFailureLog implements Filter {
  /// The gRPC logger that this class filters. The field keeps it reachable, because an unreferenced
  /// logger is garbage-collected along with its filter.
  private static final Logger GRPC = Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

  private static final ThrottledWarnings WARNINGS =
      new ThrottledWarnings(GuardedLogger.of(DnsFailureLog.class), System::nanoTime);

  /// Attached as the cause of each gRPC status that reports a DNS failure, so that the log filter
  /// can recognize and drop gRPC's warning about it.
  private static final class Unresolved extends Exception {
    private static final long serialVersionUID = 1L;

    Unresolved() {
      super(null, null, false, false);
    }
  }

  private final @Nullable Filter previousFilter;

  private DnsFailureLog(@Nullable Filter previousFilter) {
    this.previousFilter = previousFilter;
  }

  /// Logs a failed lookup and returns the status to report to gRPC.
  static Status reportFailure(HostPort address, String reason) {
    install();
    // Log a fixed reason, because only identical warnings are suppressed as repeats. The
    // resolver's own message changes once the failure is cached.
    WARNINGS.warn("a name does not resolve", address, "DNS lookup failed");
    return Status.UNAVAILABLE
        .withDescription("no address found for " + address + ": " + reason)
        .withCause(new Unresolved());
  }

  /// Installs the filter. Called on every failure, because reconfiguring logging may have replaced
  /// it.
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
    return !isOurs && (previousFilter == null || previousFilter.isLoggable(line));
  }
}
