package io.bowline.raft.grpc.internal.net;

import java.util.List;
import java.util.logging.Filter;
import java.util.logging.LogRecord;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Redirects gRPC's {@code java.util.logging} warnings on a host's threads to that host's log, as
 * rate-limited single lines. Otherwise any remote caller could trigger a stack trace per malformed
 * message. Other users of gRPC in the process are unaffected.
 */
final class GrpcLogBridge {
  private static final String NETTY = "io.grpc.netty.shaded.io.grpc.netty.";
  private static final ThreadLocal<@Nullable ThrottledWarnings> THREAD_WARNINGS =
      new ThreadLocal<>();

  /**
   * The gRPC loggers whose warnings are redirected. The field keeps them reachable, because an
   * unreferenced logger is garbage-collected along with its filter.
   */
  private static final List<java.util.logging.Logger> LOGGERS =
      Stream.of(
              NETTY + "NettyServerHandler",
              NETTY + "NettyServerStream",
              NETTY + "NettyServerTransport.connections",
              NETTY + "NettyClientHandler",
              NETTY + "ProtocolNegotiators",
              NETTY + "WriteBufferingAndExceptionHandler",
              "io.grpc.internal.ServerImpl",
              "io.grpc.internal.ServerCallImpl",
              "io.grpc.internal.SerializeReentrantCallsDirectExecutor",
              "io.grpc.internal.AbstractClientStream")
          .map(java.util.logging.Logger::getLogger)
          .toList();

  static {
    for (java.util.logging.Logger logger : LOGGERS) {
      Filter before = logger.getFilter();
      logger.setFilter(line -> !tryRedirect(line) && (before == null || before.isLoggable(line)));
    }
  }

  private GrpcLogBridge() {}

  /** Redirects the current thread's gRPC log records to {@code warnings}. */
  static void redirectCurrentThread(ThrottledWarnings warnings) {
    THREAD_WARNINGS.set(warnings);
  }

  private static boolean tryRedirect(LogRecord line) {
    ThrottledWarnings warnings = THREAD_WARNINGS.get();
    if (warnings != null
        && (line.getLevel().intValue() >= java.util.logging.Level.WARNING.intValue()
            // gRPC logs a connection that ran out of direct memory at INFO.
            || line.getThrown() instanceof OutOfMemoryError)) {
      Throwable cause = line.getThrown();
      warnings.warnUntrusted(
          "gRPC",
          NetworkInputChecks.sanitize(line.getMessage() + (cause == null ? "" : ": " + cause)));
    }
    return warnings != null;
  }
}
