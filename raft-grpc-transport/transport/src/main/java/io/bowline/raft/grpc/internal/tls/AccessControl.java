package io.bowline.raft.grpc.internal.tls;

import io.bowline.raft.grpc.Authenticator;
import io.bowline.raft.grpc.Authorizer;
import io.bowline.raft.grpc.Caller;
import io.bowline.raft.logging.BlockedCallDetector;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.transport.LocalNode;
import io.grpc.Attributes;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/// Authenticates and authorizes the callers of one transport. Without TLS, every caller is allowed.
/// Thread-safe.
public final class AccessControl {
  public static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
  public static final String BEARER = "Bearer ";

  private static final Caller ANONYMOUS = new Caller(Caller.Role.CLIENT, "anybody");

  /// The user's checks run on network threads, where blocking stalls many connections.
  private static final BlockedCallDetector BLOCKED_CALLS =
      new BlockedCallDetector(
          CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run)::execute);

  /// The gRPC services that a host exposes.
  public enum Endpoint {
    PEER("a peer"),
    CLIENT("a client"),
    HEALTH("a health check"),
    ADMIN("an operator");

    public final String description;

    Endpoint(String description) {
      this.description = description;
    }

    public boolean usesClientPool() {
      return this == CLIENT || this == HEALTH;
    }
  }

  /// Thrown when a caller is rejected. The message is logged and may be sent to the caller.
  public static final class RejectedException extends Exception {
    private static final long serialVersionUID = 1L;

    public RejectedException(String why) {
      super(why, null, false, false);
    }
  }

  private final @Nullable TlsContext tls;
  private final @Nullable Authenticator tokens;
  private final Authorizer authorizer;
  private final ChannelCredentials channelCredentials;

  private Runnable unwatch = () -> {};

  public AccessControl(
      @Nullable TlsContext tls, @Nullable Authenticator tokens, Authorizer authorizer) {
    this.tls = tls;
    this.tokens = tokens;
    this.authorizer = authorizer;
    this.channelCredentials =
        tls == null ? InsecureChannelCredentials.create() : NettyTls.channelCredentials(tls);
  }

  public static void requireOneMode(
      @Nullable TlsContext tls, boolean plaintext, Problems problems) {
    problems.unless(tls == null || !plaintext, "tls and plaintext are both set: set one of them");
    problems.unless(
        tls != null || plaintext,
        "tls=null: call tls(...), or plaintext() if the network is trusted");
  }

  /// Returns whether per-request authorization can be skipped.
  public boolean allowsAllGroups() {
    return authorizer.equals(Authorizer.ALL_GROUPS);
  }

  public boolean isPlaintext() {
    return tls == null;
  }

  public ChannelCredentials channelCredentials() {
    return channelCredentials;
  }

  /// Checks that the local certificate identifies this node and cluster.
  public void checkLocalIdentity(LocalNode local) throws IOException {
    if (tls == null) {
      return;
    }
    Certificates.Name wanted =
        new Certificates.Name(
            local.cluster().value(), new Caller(Caller.Role.NODE, local.node().value()), false);
    Certificates.Name own = tls.name();
    if (own == null || !own.proves(wanted)) {
      throw new IOException(
          "this host is configured as "
              + wanted
              + ", but "
              + tls.describeOwn()
              + ": use a certificate for bowline://"
              + local.cluster()
              + "/node/"
              + local.node());
    }
  }

  /// Creates the TLS engine for an accepted connection. Returns null without TLS.
  public @Nullable SSLEngine newServerEngine() {
    return tls == null ? null : NettyTls.newServerEngine(tls, tokens != null);
  }

  /// Explains why the TLS handshake of an accepted connection failed.
  public String describeHandshakeFailure(Throwable cause) {
    return ConnectionFailures.describeIncoming(cause, Objects.requireNonNull(tls));
  }

  /// Returns the days until the local certificate chain expires; infinite without a certificate.
  public double daysLeft() {
    return tls == null ? Double.POSITIVE_INFINITY : tls.daysLeft();
  }

  /// Returns the days for which the certificate that [#daysLeft] describes was issued.
  public double lifetimeDays() {
    return tls == null ? Double.POSITIVE_INFINITY : tls.lifetimeDays();
  }

  /// Returns the problems of this side's TLS files; empty without TLS.
  public List<String> tlsProblems() {
    return tls == null ? List.of() : tls.problems();
  }

  /// Starts reloading the TLS files periodically, until [#close].
  public void open() {
    open(_ -> {});
  }

  /// Like [#open()], with a listener for [TlsContext#watch].
  public synchronized void open(Consumer<@Nullable String> reloadResults) {
    if (tls != null) {
      unwatch = tls.watch(reloadResults);
    }
  }

  public synchronized void close() {
    unwatch.run();
  }

  /// Authenticates the caller of a stream and checks that its role may use the service.
  public Caller authenticate(Endpoint endpoint, Attributes connection, Metadata headers)
      throws RejectedException {
    if (tls == null) {
      return ANONYMOUS;
    } else if (endpoint == Endpoint.PEER) {
      return Objects.requireNonNull(authenticateNode(connection));
    }
    Caller caller =
        endpoint == Endpoint.ADMIN
            ? certificateIdentity(connection)
            : authenticateClient(connection, headers);
    if (caller == null) {
      throw new RejectedException("an operator needs a certificate");
    } else if (endpoint != Endpoint.HEALTH
        && caller.role() == (endpoint == Endpoint.ADMIN ? Caller.Role.CLIENT : Caller.Role.ADMIN)) {
      throw new RejectedException(
          "wrong role for this service; this is the certificate of "
              + caller
              + ": use one for bowline://CLUSTER/"
              + endpoint.name().toLowerCase(Locale.ROOT)
              + "/NAME");
    }
    return caller;
  }

  /// Returns the rejection reason to send. With TLS, a caller without a certificate gets no
  /// details.
  public String reasonForCaller(Attributes connection, String reason) {
    return tls == null || certificate(connection) != null ? reason : "refused";
  }

  public static @Nullable X509Certificate certificate(Attributes connection) {
    return Certificates.peerCertificate(connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
  }

  /// Returns the node in the remote certificate, or null without TLS. Throws if the caller is not a
  /// node.
  public @Nullable Caller authenticateNode(Attributes connection) throws RejectedException {
    if (tls == null) {
      return null;
    }
    Caller caller = certificateIdentity(connection);
    if (caller == null || caller.role() != Caller.Role.NODE) {
      throw new RejectedException(
          caller == null
              ? "a peer needs a certificate"
              : "a peer needs a node certificate, but this is the certificate of " + caller);
    }
    return caller;
  }

  /// Returns whether the remote certificate names the node. A DNS label does so in any case.
  public boolean isNode(Attributes connection, NodeId node) {
    X509Certificate certificate = certificate(connection);
    Certificates.Name name =
        tls == null || certificate == null ? null : tls.names().name(certificate);
    return name != null
        && name.proves(
            new Certificates.Name(
                name.cluster(), new Caller(Caller.Role.NODE, node.value()), false));
  }

  /// Authenticates a client by its token if it sent one and an authenticator is set, otherwise by
  /// its certificate.
  private Caller authenticateClient(Attributes connection, Metadata headers)
      throws RejectedException {
    String token = headers.get(AUTHORIZATION);
    if (tokens != null
        && token != null
        && token.regionMatches(/* ignoreCase= */ true, 0, BEARER, 0, BEARER.length())) {
      return new Caller(Caller.Role.CLIENT, nameOf(tokens, token.substring(BEARER.length())));
    }
    Caller caller = certificateIdentity(connection);
    if (caller == null) {
      throw new RejectedException("a client needs a certificate or a token");
    }
    return caller;
  }

  private static String nameOf(Authenticator authenticator, String token) throws RejectedException {
    BlockedCallDetector.Call call = watch("the Authenticator");
    try {
      return authenticator.nameOf(token).orElseThrow(() -> new RejectedException("invalid token"));
      // Do not report the exception's message, which may contain the client's secret token.
    } catch (RuntimeException | Error e) {
      throw new RejectedException("the authenticator threw " + e.getClass().getName());
    } finally {
      call.end();
    }
  }

  private static BlockedCallDetector.Call watch(String source) {
    return BLOCKED_CALLS.begin(source, null, BlockedCallDetector.SHORT_CALL_SECONDS);
  }

  /// Returns the identity in the remote certificate, or null. Rechecks the dates, because the
  /// certificate may have expired since the TLS handshake.
  private @Nullable Caller certificateIdentity(Attributes connection) throws RejectedException {
    X509Certificate certificate = certificate(connection);
    if (tls == null || certificate == null) {
      return null;
    }
    String validityProblem = Certificates.validityProblem(certificate, Instant.now());
    if (validityProblem != null) {
      throw new RejectedException(tls.names().refusal(certificate, validityProblem));
    }
    Certificates.Name name = tls.names().name(certificate);
    return name == null ? null : name.caller();
  }

  /// Returns why the caller may not use the group, or null if it may.
  public @Nullable String denialReason(Caller caller, GroupId group) {
    BlockedCallDetector.Call call = watch("the Authorizer");
    try {
      return authorizer.allows(caller, group)
          ? null
          : caller + " may not use group '" + group + "'";
    } catch (RuntimeException | Error e) {
      return caller
          + " may not use group '"
          + group
          + "': the authorizer threw "
          + e.getClass().getName();
    } finally {
      call.end();
    }
  }

  /// Describes why an outgoing stream closed.
  public String describe(Status status, boolean wasOpen) {
    return ConnectionFailures.describeOutgoing(status, wasOpen, tls);
  }
}
