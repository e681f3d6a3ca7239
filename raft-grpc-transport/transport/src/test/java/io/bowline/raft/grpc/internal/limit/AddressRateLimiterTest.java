package io.bowline.raft.grpc.internal.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.TransportBudget;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import java.net.InetAddress;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests the per-address limits with a manual clock.
class AddressRateLimiterTest {
  private final AtomicLong now = new AtomicLong();
  private final AddressRateLimiter limiter =
      new AddressRateLimiter(TransportBudget.defaults(), false, now::get);

  private void advanceSeconds(long seconds) {
    now.addAndGet(TimeUnit.SECONDS.toNanos(seconds) + 1_000);
  }

  /// Simulates connections that never complete their handshake, until the limiter refuses one.
  /// Returns how many were admitted.
  private int admitUntilRefused(String address) {
    for (int count = 0; ; count++) {
      try {
        limiter.admit(address);
      } catch (AccessControl.RejectedException _) {
        return count;
      }
    }
  }

  @Test
  void unknownAddressGetsBurstThenOneConnectionPerSecond() {
    assertThat(admitUntilRefused("a")).isEqualTo(16);
    advanceSeconds(3);
    assertThat(admitUntilRefused("a")).isEqualTo(3);
  }

  @Test
  void connectionsThatCompleteTheHandshakeDoNotCountAgainstTheRateLimit() throws Exception {
    for (int i = 0; i < 10_000; i++) {
      limiter.onHello(limiter.admit("a"));
    }
    assertThat(admitUntilRefused("a")).isEqualTo(64);
  }

  @Test
  void floodFromUnknownAddressesDoesNotBlockConnectionsFromPeers() {
    limiter.markKnown("peer");

    assertThat(IntStream.range(0, 100_000).map(i -> admitUntilRefused("unknown " + i)).sum())
        .isEqualTo(32);
    assertThat(admitUntilRefused("peer")).isEqualTo(64);
  }

  @Test
  void addressIsRateLimitedLikeANewOneAfterItsBanExpires() throws Exception {
    AddressRateLimiter.Token token = limiter.admit("a");
    limiter.onHello(token);

    limiter.ban(token.origin());
    advanceSeconds(AddressRateLimiter.BAN_SECONDS - 1);
    assertThat(admitUntilRefused("a")).isZero();
    advanceSeconds(1);
    assertThat(admitUntilRefused("a")).isPositive();
    advanceSeconds(1);
    assertThat(admitUntilRefused("a")).isEqualTo(1);
  }

  @Test
  void sessionOpensAreRateLimited() throws Exception {
    AddressRateLimiter.Origin origin = limiter.admit("a").origin();

    assertThat(limiter.reserveSessionOpens(origin, 256)).isZero();
    assertThat(limiter.reserveSessionOpens(origin, 100)).isEqualTo(100_000_000);
    assertThat(limiter.reserveSessionOpens(origin, 10_000))
        .isEqualTo(AddressRateLimiter.MAX_SESSION_BACKLOG_NANOS);
    assertThat(limiter.reserveSessionOpens(origin, 100)).isEqualTo(200_000_000);
  }

  @Test
  void ipv6AddressesAreGroupedByPrefix() throws Exception {
    assertThat(AddressRateLimiter.name(InetAddress.getByName("2001:db8::1")))
        .isEqualTo(AddressRateLimiter.name(InetAddress.getByName("2001:db8::ff:2")))
        .isEqualTo("2001:0db8:0000:0000::/64");
  }

  @Test
  void pendingHandshakesAreLimitedByCount() throws Exception {
    AddressRateLimiter.Token first = limiter.admit("a");
    int pending = 1;
    for (int i = 0; i < 1_000; i++) {
      advanceSeconds(60);
      pending += admitUntilRefused("a");
    }
    assertThat(pending).isEqualTo(TransportBudget.defaults().connections() / 4);
    limiter.release(first);
    limiter.release(first);
    assertThat(admitUntilRefused("a")).isEqualTo(1);
  }
}
