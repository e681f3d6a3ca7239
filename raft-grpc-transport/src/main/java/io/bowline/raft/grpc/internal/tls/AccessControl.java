package io.bowline.raft.grpc.internal.tls;

import com.google.common.base.Throwables;
import io.bowline.raft.grpc.Authenticator;
import io.bowline.raft.grpc.Authorizer;
import io.bowline.raft.grpc.Caller;
import io.bowline.raft.grpc.internal.net.InputBounds;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Problems;
import io.bowline.raft.transport.LocalNode;
import io.grpc.Attributes;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.net.ConnectException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * Decides who may speak on a stream of one transport; without TLS everybody may. Safe from any
 * thread.
 */
public final class AccessControl {
  public static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
  public static final String BEARER = "Bearer ";

  private static final Caller ANYBODY = new Caller(Caller.Role.CLIENT, "anybody");

  /** The services of a host. */
  public enum Door {
    PEER("a peer"),
    CLIENT("a client"),
    HEALTH("a question for health"),
    ADMIN("an operator");

    public final String who;

    Door(String who) {
      this.who = who;
    }

    public boolean isOfClients() {
      return this == CLIENT || this == HEALTH;
    }
  }

  /** Somebody is not let in; the message is for both sides. */
  public static final class Refused extends Exception {
    private static final long serialVersionUID = 1L;

    public Refused(String why) {
      super(why, null, false, false);
    }
  }

  private final @Nullable TlsContext tls;
  private final @Nullable Authenticator tokens;
  private final Authorizer authorizer;
  private final boolean loopbackOnly;
  private final ChannelCredentials dialling;
  private Runnable unwatch = () -> {};

  public AccessControl(
      @Nullable TlsContext tls, @Nullable Authenticator tokens, Authorizer authorizer) {
    this(tls, tokens, authorizer, false);
  }

  private AccessControl(
      @Nullable TlsContext tls,
      @Nullable Authenticator tokens,
      Authorizer authorizer,
      boolean loopbackOnly) {
    this.loopbackOnly = loopbackOnly;
    this.tls = tls;
    this.tokens = tokens;
    this.authorizer = authorizer;
    this.dialling = tls == null ? InsecureChannelCredentials.create() : NettyTls.dialling(tls);
  }

  /** For a transport that chose neither TLS nor plaintext; see {@code LoopbackPolicy}. */
  public static AccessControl loopbackOnly() {
    return new AccessControl(null, null, Authorizer.ALL_GROUPS, true);
  }

  public boolean isLoopbackOnly() {
    return loopbackOnly;
  }

  public static void rejectConflictingModes(
      @Nullable TlsContext tls, boolean plaintext, Problems problems) {
    problems.unless(tls == null || !plaintext, "tls and plaintext are both set: set one of them");
  }

  /** Then no request need be looked at. */
  public boolean allowsAllGroups() {
    return authorizer.equals(Authorizer.ALL_GROUPS);
  }

  public boolean isPlaintext() {
    return tls == null;
  }

  public ChannelCredentials dialling() {
    return dialling;
  }

  /** Of a listener: the certificate must be that node's. */
  public void requireOwn(LocalNode local) throws IOException {
    if (tls == null) {
      return;
    }
    Certificates.Name wanted =
        new Certificates.Name(
            local.cluster().value(), new Caller(Caller.Role.NODE, local.node().value()));
    if (!wanted.equals(tls.name())) {
      throw new IOException(
          "this is "
              + wanted
              + ", and "
              + tls.describeOwn()
              + ": give it one for bowline://"
              + local.cluster()
              + "/node/"
              + local.node());
    }
  }

  /** For a connection that was accepted; null without TLS. */
  public @Nullable SSLEngine answering() {
    return tls == null ? null : NettyTls.answering(tls, tokens != null);
  }

  /** Why the handshake of a connection that was accepted has failed. */
  public String failedHandshake(Throwable cause) {
    if (isNoTls(Throwables.getCausalChain(cause))) {
      return "the other side speaks plaintext, or nothing that is known";
    }
    return "the other side was refused, or has refused this node ("
        + InputBounds.text(cause)
        + "); "
        + Objects.requireNonNull(tls).describeOwn();
  }

  private static boolean isNoTls(List<Throwable> causes) {
    return causes.stream()
        .anyMatch(cause -> cause.getClass().getSimpleName().equals("NotSslRecordException"));
  }

  /** Of this side's certificate; infinite without one. */
  public double daysLeft() {
    return tls == null ? Double.POSITIVE_INFINITY : tls.daysLeft();
  }

  /** Returns the problems of this side's TLS files; empty without TLS. */
  public List<String> tlsProblems() {
    return tls == null ? List.of() : tls.problems();
  }

  /** From now on until {@link #close} new files are taken. */
  public synchronized void open() {
    if (tls != null) {
      unwatch = tls.watch();
    }
  }

  public synchronized void close() {
    unwatch.run();
  }

  /** Who comes to that service. */
  public Caller caller(Door door, Attributes connection, Metadata headers) throws Refused {
    if (tls == null) {
      return ANYBODY;
    } else if (door == Door.PEER) {
      return new Caller(Caller.Role.NODE, Objects.requireNonNull(node(connection)));
    }
    Caller caller = door == Door.ADMIN ? holder(connection) : client(connection, headers);
    if (caller == null) {
      throw new Refused("an operator needs a certificate");
    } else if (door != Door.HEALTH
        && caller.role() == (door == Door.ADMIN ? Caller.Role.CLIENT : Caller.Role.ADMIN)) {
      throw new Refused(
          "this is the certificate of "
              + caller
              + ": use one for bowline://CLUSTER/"
              + door.name().toLowerCase(Locale.ROOT)
              + "/NAME");
    }
    return caller;
  }

  /** A reason as the other side may hear it: with TLS, who has no certificate learns nothing. */
  public String told(Attributes connection, String reason) {
    return tls == null || certificate(connection) != null ? reason : "refused";
  }

  public static @Nullable X509Certificate certificate(Attributes connection) {
    return Certificates.of(connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
  }

  /** The node at the other end of that connection; null without TLS. */
  public @Nullable String node(Attributes connection) throws Refused {
    if (tls == null) {
      return null;
    }
    Caller caller = holder(connection);
    if (caller == null || caller.role() != Caller.Role.NODE) {
      throw new Refused(
          caller == null
              ? "a peer needs a certificate"
              : "only a node is a peer, and this is the certificate of " + caller);
    }
    return caller.name();
  }

  /**
   * The client of a stream: by its token if it has one that can be judged, else by its certificate.
   */
  private Caller client(Attributes connection, Metadata headers) throws Refused {
    String token = headers.get(AUTHORIZATION);
    if (tokens != null
        && token != null
        && token.regionMatches(/* ignoreCase= */ true, 0, BEARER, 0, BEARER.length())) {
      return new Caller(Caller.Role.CLIENT, nameOf(tokens, token.substring(BEARER.length())));
    }
    Caller caller = holder(connection);
    if (caller == null) {
      throw new Refused("a client needs a certificate or a token");
    }
    return caller;
  }

  private static String nameOf(Authenticator judge, String token) throws Refused {
    try {
      return judge.nameOf(token).orElseThrow(() -> new Refused("its token proves nothing"));
    } catch (RuntimeException | Error e) { // its message may quote the token
      throw new Refused("its token could not be judged: " + e.getClass().getName());
    }
  }

  /** The handshake has judged the certificate; but a connection may be older than its end. */
  private static @Nullable Caller holder(Attributes connection) throws Refused {
    X509Certificate certificate = certificate(connection);
    if (certificate == null) {
      return null;
    }
    String untimely = Certificates.untimely(certificate, Instant.now());
    if (untimely != null) {
      throw new Refused(Certificates.refusal(certificate, untimely));
    }
    Certificates.Name name = Certificates.name(certificate);
    return name == null ? null : name.caller();
  }

  /** Why that client may not use that group; null if it may. */
  public @Nullable String forbids(Caller caller, GroupId group) {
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
    }
  }

  /** The end of a stream that was dialled, in words, with what is known if TLS has ended it. */
  public String describe(Status status, boolean wasOpen) {
    List<Throwable> causes =
        status.getCause() == null ? List.of() : Throwables.getCausalChain(status.getCause());
    if (isNoTls(causes)) {
      return "it speaks plaintext, and this side TLS";
    }
    Optional<Throwable> refusedHere =
        causes.stream().filter(CertificateException.class::isInstance).findFirst();
    if (refusedHere.isPresent()) {
      return String.valueOf(refusedHere.get().getMessage());
    }
    // An alert may be overtaken by the end of its connection.
    boolean mayBeOfTls =
        !wasOpen
            && status.getCode() == Status.Code.UNAVAILABLE
            && causes.stream().noneMatch(ConnectException.class::isInstance);
    return formatStatus(status) + (tls != null && mayBeOfTls ? "; " + tls.describeOwn() : "");
  }

  private static String formatStatus(Status status) {
    StringBuilder text = new StringBuilder(status.getCode().toString());
    if (status.getDescription() != null) {
      text.append(": ").append(status.getDescription());
    }
    Throwable cause = status.getCause();
    if (cause != null && cause.getMessage() != null) {
      text.append(" (").append(cause.getMessage()).append(')');
    }
    return text.toString();
  }
}
