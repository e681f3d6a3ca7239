package io.bowline.raft.grpc.internal.net;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.Filter;
import java.util.logging.LogRecord;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Redirects gRPC's `java.util.logging` warnings on a host's threads to that host's log, as
/// rate-limited single lines. Otherwise any remote caller could trigger a stack trace per malformed
/// message. Other users of gRPC in the process are unaffected.
final class GrpcLogBridge {
  private static final String NETTY = "io.grpc.netty.shaded.io.grpc.netty.";
  private static final ThreadLocal<@Nullable ThrottledWarnings> THREAD_WARNINGS =
      new ThreadLocal<>();

  /// The gRPC loggers whose warnings are redirected. The field keeps them reachable, because an
  /// unreferenced logger is garbage-collected along with its filter.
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

  /// This class loader's filter on each of the [#LOGGERS]. Guarded by the class.
  private static final Map<java.util.logging.Logger, Redirect> INSTALLED = new HashMap<>();

  /// The number of threads inside [#runRedirected]. Guarded by the class.
  private static int threads;

  /// A link in a logger's chain of filters, whose value is the next filter. It extends a class of
  /// the JDK, so that a copy of Bowline in another class loader can unlink its own filter.
  private static final class Redirect extends AtomicReference<@Nullable Filter> implements Filter {
    private static final long serialVersionUID = 1;

    @Override
    public boolean isLoggable(LogRecord line) {
      Filter next = get();
      return !tryRedirect(line) && (next == null || next.isLoggable(line));
    }
  }

  private GrpcLogBridge() {}

  /// Runs the body of a thread, and redirects its gRPC log records to `warnings`. The last thread
  /// removes the filters, because the loggers belong to the JVM and would keep the class loader of
  /// an undeployed application.
  static void runRedirected(ThrottledWarnings warnings, Runnable body) {
    THREAD_WARNINGS.set(warnings);
    onThreadStarted();
    try {
      body.run();
    } finally {
      onThreadEnded();
    }
  }

  private static synchronized void onThreadStarted() {
    threads++;
    LOGGERS.forEach(logger -> INSTALLED.computeIfAbsent(logger, GrpcLogBridge::install));
  }

  private static synchronized void onThreadEnded() {
    if (--threads == 0) {
      INSTALLED.forEach(GrpcLogBridge::uninstall);
      INSTALLED.clear();
    }
  }

  private static Redirect install(java.util.logging.Logger logger) {
    synchronized (logger) {
      Redirect own = new Redirect();
      own.set(logger.getFilter());
      logger.setFilter(own);
      return own;
    }
  }

  @SuppressWarnings("unchecked") // The class name identifies a Redirect of any class loader.
  private static void uninstall(java.util.logging.Logger logger, Redirect own) {
    synchronized (logger) {
      if (own.equals(logger.getFilter())) {
        logger.setFilter(own.get());
      }
      Filter filter = logger.getFilter();
      while (filter != null && filter.getClass().getName().equals(Redirect.class.getName())) {
        var link = (AtomicReference<@Nullable Filter>) filter;
        link.compareAndSet(own, own.get());
        filter = link.get();
      }
    }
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
