package io.bowline.raft.grpc.internal.client;

import io.bowline.raft.grpc.internal.net.ReconnectBackoff;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.grpc.Metadata;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Calls the application's token supplier for the dials of one transport, and backs off while it
/// fails. That backoff is separate from an address's, because a missing token says nothing about
/// the node, whose channel other clients may be using. Owned by the transport's token thread.
public final class TokenFetcher {
  /// The backoff fails every waiting dial, so an occasional failure does not start it.
  private static final int FAILURES_BEFORE_BACKOFF = 3;

  private static final String INVALID_TOKEN =
      "the token is not printable ASCII. If it comes from a file, strip the trailing line break";

  private final Supplier<String> supplier;
  private final LongSupplier clock;
  private final ReconnectBackoff backoff = ClientChannelPool.newBackoff();
  private long failuresInARow;
  private @Nullable String lastFailure;
  private long retryAtNanos;

  public TokenFetcher(Supplier<String> supplier, LongSupplier clock) {
    this.supplier = supplier;
    this.clock = clock;
    this.retryAtNanos = clock.getAsLong();
  }

  /// Adds a new token to a dial's headers. Returns null, or the reason why there is no token.
  public @Nullable String addToken(Metadata headers) {
    if (retryAtNanos - clock.getAsLong() > 0) {
      return lastFailure;
    }
    lastFailure = fetch(headers);
    if (lastFailure == null) {
      failuresInARow = 0;
      backoff.reset();
    } else if (++failuresInARow >= FAILURES_BEFORE_BACKOFF) {
      retryAtNanos = clock.getAsLong() + backoff.nextNanos();
    }
    return lastFailure;
  }

  private @Nullable String fetch(Metadata headers) {
    String authorization;
    try {
      authorization = AccessControl.BEARER + supplier.get();
    } catch (Throwable e) {
      return "cannot connect: the token supplier threw " + e;
    }
    // gRPC drops an invalid header and logs its value, which would disclose the token.
    if (authorization.chars().anyMatch(c -> c < ' ' || c > '~')) {
      return INVALID_TOKEN;
    }
    headers.put(AccessControl.AUTHORIZATION, authorization);
    return null;
  }
}
