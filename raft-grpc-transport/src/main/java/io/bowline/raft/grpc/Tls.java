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
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Mutual TLS 1.3 from PEM files, for {@link GrpcTransport} and {@link GrpcClientTransport}; see
 * docs/operations/security.md. A certificate names its holder by the alternative name {@code
 * bowline://CLUSTER/ROLE/NAME}, with the role {@code node}, {@code client} or {@code admin}.
 *
 * <p>While a transport uses it, the files are read again each second. New ones count for new
 * connections, and those that are open stay until their certificate expires. Files that do not fit
 * each other, or name another holder, are logged and change nothing. Safe from any thread;
 * transports may share one.
 */
public final class Tls {
  private static final GuardedLog LOG = GuardedLog.of(Tls.class);
  private static final double DAY_SECONDS = 86_400;
  private static final Duration WARNED_AGAIN = Duration.ofHours(1);

  /** A thread of their own, for a file may keep its reader waiting. */
  private static final ScheduledThreadPoolExecutor READER = reader();

  private final List<Credentials.Source> sources;
  private final BiFunction<List<Credentials.Text>, Consumer<String>, Credentials> parser;
  private final RepeatedWarnings warnings = new RepeatedWarnings(LOG, System::nanoTime);
  private volatile Credentials current;
  private List<Credentials.Text> lastRead;
  private Instant warnedAt = Instant.MIN;

  private Tls(
      List<Credentials.Source> sources,
      BiFunction<List<Credentials.Text>, Consumer<String>, Credentials> parser) {
    this.sources = sources;
    this.parser = parser;
    this.lastRead = read();
    this.current = parser.apply(lastRead, this::refused);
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
        (files, refused) -> Credentials.of(files.get(0), files.get(1), files.get(2), refused));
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
        (files, refused) -> Credentials.of(cluster.value(), files.get(0), refused));
  }

  /**
   * Until the certificate in use expires, for a gauge: below 0 if it has, infinite if there is
   * none.
   */
  public double daysLeft() {
    X509Certificate own = current.own();
    return own == null
        ? Double.POSITIVE_INFINITY
        : Duration.between(Instant.now(), own.getNotAfter().toInstant()).toSeconds() / DAY_SECONDS;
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
    ScheduledFuture<?> watching = READER.scheduleWithFixedDelay(this::look, 0, 1, TimeUnit.SECONDS);
    return () -> watching.cancel(false);
  }

  private List<Credentials.Text> read() {
    return sources.stream().map(Credentials.Source::read).toList();
  }

  /** On the reader's thread alone. */
  private void look() {
    List<Credentials.Text> files = read();
    if (!files.equals(lastRead)) {
      lastRead = files;
      try {
        take(parser.apply(files, this::refused));
      } catch (RuntimeException e) {
        LOG.warn(
            null,
            "the files of TLS have changed and are not taken, the last good ones stay: "
                + e.getMessage(),
            "holder",
            name());
      }
    }
    warnOfExpiry();
  }

  private void take(Credentials next) {
    if (!Objects.equals(next.name(), name())) {
      throw new IllegalArgumentException("they are of " + next.name());
    }
    X509Certificate own = next.own();
    String untimely =
        own == null || own.equals(current.own()) ? null : Certificates.untimely(own, Instant.now());
    if (untimely != null) {
      lastRead = List.of(); // its time may come
      warnings.warnInSum("a new certificate is not taken", untimely);
      return;
    }
    current = next;
    LOG.info("the files of TLS were read anew: " + describeOwn());
  }

  /** In the last tenth of its time: who renews by a schedule does so before. */
  private void warnOfExpiry() {
    X509Certificate own = current.own();
    Instant now = Instant.now();
    if (own != null && now.isAfter(warnedAt.plus(WARNED_AGAIN))) {
      Instant end = own.getNotAfter().toInstant();
      if (now.isAfter(
          end.minus(Duration.between(own.getNotBefore().toInstant(), end).dividedBy(10)))) {
        warnedAt = now;
        LOG.warn(null, "renew the certificate: " + describeOwn());
      }
    }
  }

  private void refused(String sentence) {
    warnings.warnInSum("TLS", sentence);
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
