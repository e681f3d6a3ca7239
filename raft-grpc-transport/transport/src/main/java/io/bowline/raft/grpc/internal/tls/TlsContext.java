package io.bowline.raft.grpc.internal.tls;

import io.bowline.raft.grpc.internal.net.ThrottledWarnings;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.ClusterId;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// Holds the TLS credentials in use and reloads them when their sources change. A rejected reload
/// is logged and leaves the previous credentials in place.
///
/// Thread-safe. All reloads run on one shared daemon thread.
public final class TlsContext {
  private static final double DAY_SECONDS = 86_400;
  private static final Duration EXPIRY_WARNING_INTERVAL = Duration.ofHours(1);

  /// Reloads have their own thread because reading a file can block.
  private static final ScheduledThreadPoolExecutor READER = reader();

  private final CredentialSource<CertifiedKey> keySource;
  private final CredentialSource<TrustSources.Trust> trustSource;
  private final IdentityMapper names;
  private final @Nullable ClusterId cluster;
  private final ThrottledWarnings warnings;
  private final GuardedLogger log;
  private volatile TlsCredentials current;
  private List<Object> lastVersions;
  private Instant warnedAt = Instant.MIN;

  /// Credentials that were parsed from the latest files but rejected, or null. Each reload checks
  /// them again, because a certificate that is not valid yet may become valid.
  private @Nullable TlsCredentials pending;

  /// Why the latest files are not in use; null if they are.
  private volatile @Nullable String reloadProblem;

  /// Loads the credentials. The cluster may be null if the key source supplies a certificate.
  public TlsContext(
      CredentialSource<CertifiedKey> keySource,
      CredentialSource<TrustSources.Trust> trustSource,
      IdentityMapper names,
      @Nullable ClusterId cluster,
      GuardedLogger log) {
    this.log = log;
    this.warnings = new ThrottledWarnings(log, System::nanoTime);
    this.keySource = keySource;
    this.trustSource = trustSource;
    this.names = names;
    this.cluster = cluster;
    var key = keySource.read();
    var trust = trustSource.read();
    this.lastVersions = List.of(key.version(), trust.version());
    this.current = TlsCredentials.load(key, trust, names, cluster, warnings);
    warnOfProblems();
  }

  IdentityMapper names() {
    return names;
  }

  /// Returns why peers with the same CAs would reject the certificate in use, or null.
  @Nullable String ownProblem() {
    return current.problem();
  }

  /// Returns the days until the certificate in use or one of its issuers expires, whichever is
  /// first. The result is negative after that time, and infinite for a client without a
  /// certificate.
  public double daysLeft() {
    X509Certificate first = current.firstToExpire();
    return first == null
        ? Double.POSITIVE_INFINITY
        : Duration.between(Instant.now(), first.getNotAfter().toInstant()).toSeconds()
            / DAY_SECONDS;
  }

  /// Returns the days for which the certificate that expires first was issued.
  public double lifetimeDays() {
    X509Certificate first = current.firstToExpire();
    return first == null ? Double.POSITIVE_INFINITY : lifetime(first).toSeconds() / DAY_SECONDS;
  }

  private static Duration lifetime(X509Certificate certificate) {
    return Duration.between(
        certificate.getNotBefore().toInstant(), certificate.getNotAfter().toInstant());
  }

  /// Returns the problems of the credentials in use and of the latest reload, for operators.
  public List<String> problems() {
    return Stream.concat(Stream.ofNullable(current.problem()), Stream.ofNullable(reloadProblem))
        .toList();
  }

  public SSLContext sslContext() {
    return current.context();
  }

  Certificates.@Nullable Name name() {
    return current.name();
  }

  /// Describes the local certificate for error messages, because a TLS alert carries no detail.
  String describeOwn() {
    X509Certificate own = current.own();
    if (own == null) {
      return "this side has no certificate";
    }
    String validityProblem = Certificates.validityProblem(own, Instant.now());
    return "the local certificate identifies "
        + names.describe(own)
        + (validityProblem == null ? "" : "; " + validityProblem);
  }

  /// Starts reloading the files every second. Returns an action that stops the reloads.
  ///
  /// @param results receives the problem of each rejected reload, and null when that has ended
  public Runnable watch(Consumer<@Nullable String> results) {
    // Several transports may share this context, so each remembers what it has reported.
    AtomicBoolean wasRejected = new AtomicBoolean();
    Runnable task =
        () -> {
          reload();
          String problem = reloadProblem;
          if (wasRejected.getAndSet(problem != null) || problem != null) {
            results.accept(problem);
          }
        };
    ScheduledFuture<?> watching = READER.scheduleWithFixedDelay(task, 0, 1, TimeUnit.SECONDS);
    return () -> watching.cancel(false);
  }

  /// Reads the sources and switches to them if they are acceptable. Call from one thread only.
  public void reload() {
    List<Object> previous = lastVersions;
    // If a user's manager throws, the next successful read counts as a change and clears the error.
    lastVersions = List.of();
    try {
      var key = keySource.read();
      var trust = trustSource.read();
      lastVersions = List.of(key.version(), trust.version());
      if (!lastVersions.equals(previous)) {
        // Forget the credentials that were rejected earlier, even if the new ones fail to parse.
        pending = null;
        pending = TlsCredentials.load(key, trust, names, cluster, warnings);
      }
      if (pending != null) {
        switchIfAcceptable(pending);
      }
    } catch (RuntimeException e) {
      rejectReload(String.valueOf(e.getMessage()));
    }
    warnOfExpiry();
  }

  private void switchIfAcceptable(TlsCredentials next) {
    String reason = reasonToReject(next);
    if (reason != null) {
      rejectReload(reason);
      return;
    }
    current = next;
    pending = null;
    reloadProblem = null;
    log.info("reloaded the TLS files: " + describeOwn());
    warnOfProblems();
  }

  private @Nullable String reasonToReject(TlsCredentials next) {
    Certificates.Name before = name();
    Certificates.Name after = next.name();
    if ((before == null || after == null)
        ? !Objects.equals(before, after)
        : !after.proves(before) && !before.proves(after)) {
      return "the new certificate identifies " + next.name() + ". Use one for " + name();
    }
    X509Certificate leaf = next.own();
    boolean newLeafOutsideValidity =
        leaf != null
            && !leaf.equals(current.own())
            && Certificates.validityProblem(leaf, Instant.now()) != null;
    // Accept a new chain that fails local validation if the chain in use fails it too, unless the
    // new leaf is expired or not yet valid. Peers may trust a CA that this side does not, such as
    // a separate CA for clients. Rejecting every renewal would then let a working certificate
    // expire.
    return newLeafOutsideValidity || current.problem() == null ? next.problem() : null;
  }

  private void rejectReload(String reason) {
    String problem = "TLS reload rejected, the previous files stay in use: " + reason;
    if (!problem.equals(reloadProblem)) {
      reloadProblem = problem;
      log.warn(null, problem, "holder", name());
    }
  }

  private void warnOfProblems() {
    String problem = current.problem();
    if (problem != null) {
      log.warn(null, problem);
    }
    X509Certificate leaf = current.own();
    if (leaf != null) {
      current.trust().warnIfCa(leaf);
    }
  }

  /// Logs a warning once a certificate is in the last tenth of its lifetime. A scheduled renewal
  /// should have replaced it by then.
  private void warnOfExpiry() {
    X509Certificate first = current.firstToExpire();
    Instant now = Instant.now();
    if (first != null && now.isAfter(warnedAt.plus(EXPIRY_WARNING_INTERVAL))) {
      Instant end = first.getNotAfter().toInstant();

      if (now.isAfter(end.minus(lifetime(first).dividedBy(10)))) {
        warnedAt = now;
        log.warn(null, "renew the certificate of " + names.describe(first), "holder", name());
      }
    }
  }

  private static ScheduledThreadPoolExecutor reader() {
    ScheduledThreadPoolExecutor reader =
        new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name("bowline-certificates").factory());
    reader.setRemoveOnCancelPolicy(true);
    reader.setKeepAliveTime(5, TimeUnit.SECONDS);
    reader.allowCoreThreadTimeOut(true);
    return reader;
  }
}
