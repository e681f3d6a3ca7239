package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.net.InetAddresses;
import com.google.common.util.concurrent.Uninterruptibles;
import io.bowline.raft.grpc.internal.net.AddressResolverProvider;
import io.bowline.raft.grpc.internal.net.HostPort;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.tcp.TcpProxy;
import io.bowline.raft.transport.LocalNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/// Tests address formats, peers that have moved, and peers that never respond.
class PeerReachabilityTest {
  private final List<AutoCloseable> open = new ArrayList<>();
  private final CapturedWarnings warnings = new CapturedWarnings();
  private final AddressResolverProvider.HostResolver system = AddressResolverProvider.system;

  private TestHost start(String id, String listen) throws IOException {
    TestHost host =
        TestHost.start(id, listen, TestHost.CLUSTER, TestHost.MAX_MESSAGE_BYTES).serve();
    open.add(host);
    return host;
  }

  private TestHost start(String id) throws IOException {
    return start(id, "127.0.0.1:0");
  }

  private TestHost startWithDialTimeout(String id) throws IOException {
    LocalNode local = new LocalNode(TestHost.CLUSTER, NodeId.of(id), 1, TestHost.MAX_MESSAGE_BYTES);
    TestHost host =
        TestHost.start(GrpcTransport.builder().plaintext().listen("127.0.0.1:0"), local).serve();
    open.add(host);
    return host;
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable one : open) {
      one.close();
    }
    AddressResolverProvider.system = system;
    warnings.close();
  }

  private static Message vote(TestHost from) {
    return new Message.PreVote(from.id, 1, EntryId.ZERO);
  }

  private static void dial(TestHost from, TestHost to, String... addresses) {
    from.transport.peers(TestHost.GROUP, Map.of(to.id, List.of(addresses)));
  }

  private static int port(TestHost host) {
    return HostPort.parse("address", host.transport.address()).port();
  }

  @Test
  void ipv6LiteralsAreDialled() throws IOException {
    TestHost n1 = start("n1");
    TestHost n2 = start("n2", "[::1]:0");
    assertThat(n2.transport.address()).startsWith("[::1]:");

    dial(n1, n2, n2.transport.address());

    await().until(() -> n1.send(n2, vote(n1)));
  }

  @Test
  void namesWithAnUnderscoreAreDialled() throws IOException {
    TestHost n1 = start("n1");
    TestHost n2 = start("n2");
    AddressResolverProvider.system =
        name -> name.equals("my_host") ? system.addresses("127.0.0.1") : system.addresses(name);

    dial(n1, n2, "my_host:" + port(n2));

    await().until(() -> n1.send(n2, vote(n1)));
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux: dials 127.0.0.77")
  void eachAddressOfANameIsTried() throws IOException {
    TestHost n1 = start("n1");
    TestHost n2 = start("n2");
    InetAddress nobody = InetAddresses.forString("127.0.0.77");
    AddressResolverProvider.system =
        _ -> new InetAddress[] {nobody, InetAddresses.forString("127.0.0.1")};

    dial(n1, n2, "two.example:" + port(n2));

    await().until(() -> n1.send(n2, vote(n1)));
  }

  @Test
  void failedDnsLookupIsRetried() throws IOException {
    TestHost n1 = start("n1");
    TestHost n2 = start("n2");
    AddressResolverProvider.system =
        name -> {
          throw new UnknownHostException(name);
        };
    dial(n1, n2, "late.invalid:" + port(n2));
    await()
        .until(
            () -> !warnings.containing("peer gone", "no address found for late.invalid").isEmpty());

    AddressResolverProvider.system = _ -> system.addresses("127.0.0.1");

    await().until(() -> n1.send(n2, vote(n1)));
  }

  @Test
  void movedMembersReconnectAndLogNewAddresses() throws IOException {
    List<TestHost> hosts = List.of(start("n1"), start("n2"), start("n3"));
    List<String> oldAddresses = new ArrayList<>();
    for (String id : List.of("m1", "m2", "m3")) {
      try (TestHost before = TestHost.start(id)) {
        oldAddresses.add(before.transport.address());
      }
    }

    for (TestHost host : hosts) {
      Map<NodeId, List<String>> where = new HashMap<>();
      for (int i = 0; i < hosts.size(); i++) {
        TestHost other = hosts.get(i);
        where.put(other.id, List.of(oldAddresses.get(i), other.transport.address()));
      }
      host.transport.peers(TestHost.GROUP, where);
    }

    for (TestHost host : hosts) {
      for (TestHost other : hosts) {
        if (host != other) {
          await().until(() -> host.send(other, vote(host)));
        }
      }
    }
    String expectedWarning =
        "n3 answers at "
            + hosts.get(2).transport.address()
            + ", its stored address is "
            + oldAddresses.get(2);
    await()
        .until(() -> warnings.containing("not at its stored address", expectedWarning).size() >= 1);
    assertThat(warnings.containing(expectedWarning))
        .as("n1 and n2 each warn at most once")
        .hasSizeLessThanOrEqualTo(2);
  }

  @Test
  void addressOfWrongNodeIsSkipped() throws IOException {
    TestHost n1 = start("n1");
    TestHost n2 = start("n2");
    TestHost n3 = start("n3");

    dial(n1, n2, n3.transport.address(), n2.transport.address());

    await().until(() -> n1.send(n2, vote(n1)));
    assertThat(n3.received).isEmpty();
  }

  /// Returns an address whose accept queue is full, so that connecting hangs as if the machine were
  /// down.
  private String blackHole() throws IOException {
    ServerSocket never = new ServerSocket();
    open.add(never);
    never.bind(new InetSocketAddress(InetAddresses.forString("127.0.0.1"), 0), 1);
    for (int i = 0; i < 8; i++) {
      Socket waiting = new Socket();
      open.add(waiting);
      try {
        waiting.connect(never.getLocalSocketAddress(), 100);
      } catch (java.net.SocketTimeoutException _) {
        // The backlog is full.
        break;
      }
    }
    return "127.0.0.1:" + never.getLocalPort();
  }

  @Test
  void unresponsivePeerDoesNotDelayOthers() throws IOException {
    ManualScheduler clock = new ManualScheduler();
    Duration thirdBackoff = Duration.ofMillis(200);
    TestHost n1 = TestHost.start("n1", clock).serve();
    open.add(n1);
    TestHost n2 = start("n2");
    CountDownLatch answered = new CountDownLatch(1);
    open.add(answered::countDown);
    AddressResolverProvider.system =
        _ -> {
          try {
            answered.await();
          } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
          }
          return system.addresses("127.0.0.1");
        };
    String hole = blackHole();

    n1.transport.peers(
        TestHost.GROUP,
        Map.of(
            n2.id,
            List.of(n2.transport.address()),
            NodeId.of("n3"),
            List.of(hole),
            NodeId.of("n4"),
            List.of("never.example:1", "nowhere.example:1"))); // DNS lookups hang.

    await().until(() -> n1.send(n2, vote(n1)));
    for (int cut = 1; cut <= 3; cut++) {
      int before = n1.connected.size();
      n2.transport.reset(TestHost.GROUP, n1.peer(TestHost.GROUP), "cut " + cut);
      clock.runShortTimersUntil(thirdBackoff, () -> n1.connected.size() > before);
      clock.runShortTimersUntil(thirdBackoff, () -> n1.send(n2, vote(n1)));
    }
    assertThat(Duration.ofNanos(clock.nanoTime()))
        .as("no hung attempt has reached its hello timeout")
        .isLessThan(Duration.ofSeconds(2));
    await().until(() -> threads("bowline-names") > 0);
    assertThat(threads("bowline-names")).as("at most one for each name").isBetween(1L, 2L);
  }

  /// Changes a peer's address while a connection attempt to the old one hangs. The new address must
  /// be tried at once, before other old addresses. Without a dial timeout, the old attempt never
  /// ends.
  @Test
  void newPeerAddressIsTriedWithoutWaitingForAHungConnectionAttempt() throws IOException {
    TestHost n1 = start("n1");
    TestHost n2 = start("n2");
    CountDownLatch answered = new CountDownLatch(1);
    open.add(answered::countDown);
    Set<String> asked = ConcurrentHashMap.newKeySet();
    AddressResolverProvider.system =
        name -> {
          asked.add(name);
          Uninterruptibles.awaitUninterruptibly(answered);
          throw new UnknownHostException(name);
        };
    dial(n1, n2, "old.example:1");
    await().until(() -> asked.contains("old.example"));

    dial(n1, n2, n2.transport.address(), "hint.example:1", "old.example:1");

    await().until(() -> n1.send(n2, vote(n1)));
    assertThat(asked).containsExactly("old.example");
  }

  private static long threads(String name) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().equals(name))
        .filter(thread -> thread.getState() == Thread.State.WAITING)
        .filter(PeerReachabilityTest::isLookingUp)
        .count();
  }

  private static boolean isLookingUp(Thread thread) {
    for (StackTraceElement at : thread.getStackTrace()) {
      if (at.getClassName().startsWith(PeerReachabilityTest.class.getName())) {
        return true;
      }
    }
    return false;
  }

  @Test
  void connectIsRetriedAfterResolverError() throws IOException {
    TestHost n1 = start("n1");
    TestHost n2 = start("n2");
    AddressResolverProvider.system =
        _ -> {
          throw new StackOverflowError("resolver failure");
        };
    dial(n1, n2, "broken.example:" + port(n2));
    await().until(() -> !warnings.containing("resolver failure").isEmpty());

    AddressResolverProvider.system = _ -> system.addresses("127.0.0.1");

    await().until(() -> n1.send(n2, vote(n1)));
  }

  @Test
  void peerWhoseHandshakeTakesLongerThanTheFirstTimeoutIsReached() throws IOException {
    TestHost n1 = startWithDialTimeout("n1");
    TestHost n2 = start("n2");
    try (TcpProxy slow = new TcpProxy(n2.transport.address())) {
      slow.delayFirstReply(Duration.ofMillis(2_200));
      dial(n1, n2, slow.address());
      await().until(() -> n1.send(n2, vote(n1)));
    }
  }

  @Test
  void dialTimeoutIsLogged() throws IOException {
    TestHost n1 = startWithDialTimeout("n1");
    TestHost n2 = start("n2");
    try (ServerSocket silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      dial(n1, n2, "127.0.0.1:" + silent.getLocalPort());
      await().until(() -> !warnings.containing("peer gone", "no hello within 2 s").isEmpty());
    }
  }
}
