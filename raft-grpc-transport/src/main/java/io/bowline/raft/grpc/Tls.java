package io.bowline.raft.grpc;

import io.bowline.raft.logging.GuardedLog;
import io.bowline.raft.model.ClusterId;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Mutual TLS 1.3 from PEM files, for {@link GrpcTransport} and {@link GrpcClientTransport}; see
 * docs/operations/security.md. A certificate names its holder by the alternative name {@code
 * bowline://CLUSTER/ROLE/NAME}, with the role {@code node}, {@code client} or {@code admin}.
 *
 * <p>While a transport uses it, the files are read again each second. New ones count for new
 * connections, and those that are open stay until their certificate expires. New files are logged
 * and ignored if they do not match each other, name another identity, or would replace a valid
 * chain with one that fails validation against the CA file. An invalid chain at startup is logged
 * but still used.
 *
 * <p>Thread-safe; transports may share one instance.
 */
public final class Tls {
  private static final GuardedLog LOG = GuardedLog.of(Tls.class);
  private static final double DAY_SECONDS = 86_400;
  private static final Duration WARNED_AGAIN = Duration.ofHours(1);

  /** A thread of their own, for a file may keep its reader waiting. */
  private static final ScheduledThreadPoolExecutor READER = reader();

  private final List<Credentials.Source> sources;
  private final BiFunction<List<Credentials.Text>, RepeatedWarnings, Credentials> parser;
  private final RepeatedWarnings warnings = new RepeatedWarnings(LOG, System::nanoTime);
  private volatile Credentials current;
  private List<Credentials.Text> lastRead;
  private Instant warnedAt = Instant.MIN;

  /** Parsed from the latest files but not in use. Checked again because it may become valid. */
  private @Nullable Credentials pending;

  /** Why the latest files are not in use; null if they are. */
  private volatile @Nullable String reloadProblem;

  private Tls(
      List<Credentials.Source> sources,
      BiFunction<List<Credentials.Text>, RepeatedWarnings, Credentials> parser) {
    this.sources = sources;
    this.parser = parser;
    this.lastRead = read();
    this.current = parser.apply(lastRead, warnings);
    warnOfProblems();
  }

  /**
   * Of a node, or of a client with a certificate.
   *
   * @param certificate its own, and behind it those that lead to an authority
   * @param key PKCS #8, not encrypted: EC, RSA or Ed25519
   * @param authorities whose certificates are believed; one or more
   * @throws io.bowline.raft.model.ConfigException naming all that is wrong with the files
   */
  public static Tls of(Path certificate, Path key, Path authorities) {
    return new Tls(
        List.of(
            new Credentials.Source("certificate", certificate),
            new Credentials.Source("key", key),
            new Credentials.Source("authorities", authorities)),
        (files, log) -> Credentials.of(files.get(0), files.get(1), files.get(2), log));
  }

  /**
   * Of a client that is known by a token.
   *
   * @param cluster whose nodes it talks to
   * @throws io.bowline.raft.model.ConfigException if the file holds no certificate
   */
  public static Tls trusting(ClusterId cluster, Path authorities) {
    return new Tls(
        List.of(new Credentials.Source("authorities", authorities)),
        (files, log) -> Credentials.of(cluster.value(), files.get(0), log));
  }

  /**
   * Returns the days until the certificate in use or one of its issuers expires, whichever is
   * first. The result is negative after that time, and infinite for a client without a certificate.
   */
  public double daysLeft() {
    X509Certificate first = current.firstToExpire();
    return first == null
        ? Double.POSITIVE_INFINITY
        : Duration.between(Instant.now(), first.getNotAfter().toInstant()).toSeconds()
            / DAY_SECONDS;
  }

  /** Returns the problems of the credentials in use and of the latest reload, for operators. */
  List<String> problems() {
    return Stream.concat(Stream.ofNullable(current.problem()), Stream.ofNullable(reloadProblem))
        .toList();
  }

  SSLContext context() {
    return current.context();
  }

  Certificates.@Nullable Name name() {
    return current.name();
  }

  /** For who is refused: TLS carries no reason. */
  String describeOwn() {
    X509Certificate own = current.own();
    if (own == null) {
      return "this side has no certificate";
    }
    String untimely = Certificates.untimely(own, Instant.now());
    return "this side's certificate is of "
        + Certificates.describe(own)
        + (untimely == null ? "" : "; " + untimely);
  }

  /** Has the files read again, until what is returned is run. */
  Runnable watch() {
    ScheduledFuture<?> watching =
        READER.scheduleWithFixedDelay(this::reload, 0, 1, TimeUnit.SECONDS);
    return () -> watching.cancel(false);
  }

  private List<Credentials.Text> read() {
    return sources.stream().map(Credentials.Source::read).toList();
  }

  /** Reads the files and switches to them if they are acceptable. Call from one thread only. */
  void reload() {
    List<Credentials.Text> files = read();
    try {
      if (!files.equals(lastRead)) {
        lastRead = files;
        pending = null; // Discard the previous candidate even if parsing fails.
        pending = parser.apply(files, warnings);
      }
      if (pending != null) {
        switchIfAcceptable(pending);
      }
    } catch (RuntimeException e) {
      rejectReload(String.valueOf(e.getMessage()));
    }
    warnOfExpiry();
  }

  private void switchIfAcceptable(Credentials next) {
    String reason = reasonToReject(next);
    if (reason != null) {
      rejectReload(reason);
      return;
    }
    current = next;
    pending = null;
    reloadProblem = null;
    LOG.info("reloaded the TLS files: " + describeOwn());
    warnOfProblems();
  }

  private @Nullable String reasonToReject(Credentials next) {
    if (!Objects.equals(next.name(), name())) {
      return "the new certificate identifies " + next.name() + ". Use one for " + name();
    }
    X509Certificate leaf = next.own();
    boolean newLeafOutsideValidity =
        leaf != null
            && !leaf.equals(current.own())
            && Certificates.untimely(leaf, Instant.now()) != null;
    // If the current chain fails validation too, peers may trust a CA that this side does not, such
    // as a separate CA for clients. Rejecting renewals would then let a working certificate expire.
    return newLeafOutsideValidity || current.problem() == null ? next.problem() : null;
  }

  private void rejectReload(String reason) {
    String problem = "TLS reload rejected, the previous files stay in use: " + reason;
    if (!problem.equals(reloadProblem)) {
      reloadProblem = problem;
      LOG.warn(null, problem, "holder", name());
    }
  }

  private void warnOfProblems() {
    String problem = current.problem();
    if (problem != null) {
      LOG.warn(null, problem);
    }
    X509Certificate leaf = current.own();
    if (leaf != null) {
      current.trust().warnIfCa(leaf);
    }
  }

  /** Warns in the last tenth of a certificate's lifetime; scheduled renewals happen before that. */
  private void warnOfExpiry() {
    X509Certificate first = current.firstToExpire();
    Instant now = Instant.now();
    if (first != null && now.isAfter(warnedAt.plus(WARNED_AGAIN))) {
      Instant end = first.getNotAfter().toInstant();
      Duration lifetime = Duration.between(first.getNotBefore().toInstant(), end);
      if (now.isAfter(end.minus(lifetime.dividedBy(10)))) {
        warnedAt = now;
        LOG.warn(
            null, "renew the certificate of " + Certificates.describe(first), "holder", name());
      }
    }
  }

  private static ScheduledThreadPoolExecutor reader() {
    ScheduledThreadPoolExecutor reader =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              Thread thread = new Thread(task, "bowline-certificates");
              thread.setDaemon(true);
              return thread;
            });
    reader.setRemoveOnCancelPolicy(true);
    reader.setKeepAliveTime(5, TimeUnit.SECONDS);
    reader.allowCoreThreadTimeOut(true);
    return reader;
  }
}
