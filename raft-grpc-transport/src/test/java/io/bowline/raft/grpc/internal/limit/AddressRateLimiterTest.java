package io.bowline.raft.grpc.internal.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.TransportBudget;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import java.net.InetAddress;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the per-address limits with a manual clock. */
class AddressRateLimiterTest {
  private final AtomicLong now = new AtomicLong();
  private final AddressRateLimiter origins =
      new AddressRateLimiter(TransportBudget.defaults(), false, now::get);

  private void pass(long seconds) {
    now.addAndGet(TimeUnit.SECONDS.toNanos(seconds) + 1_000);
  }

  /** Admits connections that send no hello until one is refused. Returns how many were admitted. */
  private int silent(String address) {
    for (int count = 0; ; count++) {
      try {
        origins.admit(address);
      } catch (AccessControl.Refused refused) {
        return count;
      }
    }
  }

  @Test
  void aStrangerGetsAFewConnectionsAndThenOneASecond() {
    assertThat(silent("a")).isEqualTo(16);
    pass(3);
    assertThat(silent("a")).isEqualTo(3);
  }

  @Test
  void whoSaysHelloNeverRunsOut() throws Exception {
    for (int i = 0; i < 10_000; i++) {
      origins.greeted(origins.admit("a"));
    }
    assertThat(silent("a")).isEqualTo(64);
  }

  @Test
  void strangersOfManyAddressesLeaveTheTokensOfPeers() {
    origins.know("peer");

    assertThat(IntStream.range(0, 100_000).map(i -> silent("unknown " + i)).sum()).isEqualTo(32);
    assertThat(silent("peer")).isEqualTo(64);
  }

  @Test
  void anAddressThatIsBarredComesBackAsAStranger() throws Exception {
    AddressRateLimiter.Token token = origins.admit("a");
    origins.greeted(token);

    origins.bar(token.origin());
    pass(AddressRateLimiter.BARRED_SECONDS - 1);
    assertThat(silent("a")).isZero();
    pass(1);
    assertThat(silent("a")).isPositive();
    pass(1);
    assertThat(silent("a")).isEqualTo(1);
  }

  @Test
  void sessionsAreOpenedAtAPace() throws Exception {
    AddressRateLimiter.Origin origin = origins.admit("a").origin();

    assertThat(origins.openings(origin, 256)).isZero();
    assertThat(origins.openings(origin, 100)).isEqualTo(100_000_000);
    assertThat(origins.openings(origin, 10_000)).isEqualTo(AddressRateLimiter.OPENINGS_AHEAD_NANOS);
    assertThat(origins.openings(origin, 100)).isEqualTo(200_000_000);
  }

  @Test
  void theAddressesOfOneMachineOfIpv6AreOne() throws Exception {
    assertThat(AddressRateLimiter.name(InetAddress.getByName("2001:db8::1")))
        .isEqualTo(AddressRateLimiter.name(InetAddress.getByName("2001:db8::ff:2")))
        .isEqualTo("2001:0db8:0000:0000::/64");
  }
}
