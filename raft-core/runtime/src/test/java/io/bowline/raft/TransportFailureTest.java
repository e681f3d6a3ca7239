package io.bowline.raft;

import static io.bowline.raft.OneNodeGroups.committed;
import static io.bowline.raft.Polling.await;
import static io.bowline.raft.RestartableClusterFixture.BOOTSTRAP;
import static io.bowline.raft.RestartableClusterFixture.RESUME;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.Transport;
import io.bowline.raft.transport.TransportHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Injects failures into every method of the leader's transport, because applications can supply
/// their own, faulty transport. A failed send must lose only that message. The test also checks
/// that it lists an expected effect for every transport method.
class TransportFailureTest {
  /// The expected effect of a failing transport call.
  enum ExpectedEffect {
    /// The failed transport call has no effect, like a dropped message. The node keeps running, and
    /// serves again once the fault is cleared.
    LOST,
    /// The exception reaches the caller that opens or closes the host or group, and no resources
    /// leak.
    TOLD,
    /// The node may halt and report the exception, because the failing method returns information
    /// about a connection that the node cannot work without.
    MAY_HALT
  }

  enum Fault {
    THROWS,
    FAILS,
    BLOCKS,
    INTERRUPTS
  }

  static final Map<String, ExpectedEffect> ROWS = new TreeMap<>();

  static {
    for (String lost :
        List.of(
            "send",
            "reset",
            "health",
            "peers",
            "closeGroup",
            "leaving",
            "sendHostMessage",
            "isAnsweredBy")) {
      ROWS.put("Transport." + lost, ExpectedEffect.LOST);
    }
    for (String told : List.of("start", "openGroup", "address", "close", "supportsHostMessages")) {
      ROWS.put("Transport." + told, ExpectedEffect.TOLD);
    }
    for (String lost : List.of("sendHandshake", "admit", "refuse")) {
      ROWS.put("GroupLink." + lost, ExpectedEffect.LOST);
    }
    for (String of : List.of("group", "peer", "isDialled", "isForEntries", "remote")) {
      ROWS.put("GroupLink." + of, ExpectedEffect.MAY_HALT);
    }
  }

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /// The transport methods that node n1 calls while it restarts. If one of them blocks, the other
  /// two nodes must serve without n1.
  private static final Set<String> CALLED_ON_RESTART =
      Set.of("Transport.send", "Transport.peers", "GroupLink.sendHandshake", "GroupLink.admit");

  private static final Set<String> HOST_MESSAGE_METHODS =
      Set.of("Transport.sendHostMessage", "Transport.supportsHostMessages");

  @TempDir Path root;
  private RestartableClusterFixture members = new RestartableClusterFixture(Path.of("."));
  private final CountDownLatch release = new CountDownLatch(1);
  private final IdentityHashMap<GroupLink, GroupLink> links = new IdentityHashMap<>();
  private final AtomicInteger injections = new AtomicInteger();
  private final Set<Thread> senders = ConcurrentHashMap.newKeySet();
  private volatile @Nullable String failingMethod;
  private volatile Fault fault = Fault.THROWS;

  @BeforeEach
  void setUp() {
    members = new RestartableClusterFixture(root);
    members.transportWrapper =
        (id, delegate) -> id.equals("n1") ? faulty(Transport.class, delegate) : delegate;
    // Enable leader balancing, so that n1 also calls the transport's methods for host-to-host
    // messages.
    members.hostBuilder =
        id ->
            id.equals("n1") && failingMethod != null && HOST_MESSAGE_METHODS.contains(failingMethod)
                ? RaftHost.builder().balanceLeaders()
                : RaftHost.builder();
    members.config = // the shortest election timeout makes n1 the leader
        id ->
            RaftConfig.builder()
                .heartbeatInterval(Duration.ofMillis(20))
                .electionTimeout(Duration.ofMillis(id.equals("n1") ? 120 : 600))
                .proposalTimeout(Duration.ofSeconds(3))
                .build();
  }

  @AfterEach
  void tearDown() {
    failingMethod = null;
    release.countDown();
    members.close();
  }

  private static Set<String> methods(Class<?> type) {
    Set<String> names = new TreeSet<>();
    for (Method method : type.getMethods()) {
      // Skip deprecated methods, because a node calls them only through their replacements.
      if (!Modifier.isStatic(method.getModifiers())
          && !method.isAnnotationPresent(Deprecated.class)) {
        names.add(type.getSimpleName() + "." + method.getName());
      }
    }
    return names;
  }

  @Test
  void everyTransportMethodHasAFailureTestCase() {
    Set<String> allMethods = methods(Transport.class);
    allMethods.addAll(methods(GroupLink.class));

    assertThat(ROWS.keySet()).containsExactlyElementsOf(allMethods);
  }

  /// The transport must not run on an application thread, which user code may interrupt.
  @Test
  void transportIsNeverCalledOnTheProposingThread() throws Exception {
    members.transportWrapper =
        (id, delegate) -> id.equals("n2") ? faulty(Transport.class, delegate) : delegate;
    members.bootstrapWithStableLeader();
    RaftNode<String, Long> leader = members.node("n2");

    for (int i = 0; i < 50; i++) {
      assertThat(committed(leader.propose("x"))).isPositive();
      assertThat(committed(leader.read("x"))).isPositive();
    }

    assertThat(senders).isNotEmpty().doesNotContain(Thread.currentThread());
  }

  private void injectFault(String method) {
    if (!method.equals(failingMethod)) {
      return;
    }
    injections.incrementAndGet();
    switch (fault) {
      case THROWS -> throw new IllegalStateException("injected failure in " + method);
      case FAILS -> throw new NoClassDefFoundError("injected failure in " + method);
      case INTERRUPTS -> Thread.currentThread().interrupt();
      case BLOCKS -> {
        try {
          release.await();
        } catch (InterruptedException e) {
          throw new AssertionError("unexpected interrupt", e);
        }
      }
    }
  }

  @SuppressWarnings("ReferenceEquality") // compares identities
  private <T> T faulty(Class<T> type, T delegate) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> {
              if (method.getName().equals("equals")) {
                return self == arguments[0];
              }
              if (method.getName().equals("send")) {
                senders.add(Thread.currentThread());
              }
              injectFault(type.getSimpleName() + "." + method.getName());
              if (method.getName().equals("supportsHostMessages")) {
                // Claim support for host-to-host messages so that the host tries to send them.
                // This is safe, because a transport is allowed to drop all of them.
                return true;
              }
              Object[] given = arguments;
              if (given != null) {
                given = given.clone();
                for (int i = 0; i < given.length; i++) {
                  given[i] = wrapArgument(given[i]);
                }
              }
              try {
                return method.invoke(delegate, given);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            }));
  }

  /// If an argument of a transport call is a handler or a connection, wraps it in a proxy so that
  /// faults can be injected into its methods too. The same connection always gets the same proxy.
  private @Nullable Object wrapArgument(@Nullable Object given) {
    if (given instanceof TransportHandler handler && !Proxy.isProxyClass(given.getClass())) {
      return faulty(TransportHandler.class, handler);
    }
    if (given instanceof GroupLink link && !Proxy.isProxyClass(given.getClass())) {
      synchronized (links) {
        return links.computeIfAbsent(link, one -> faulty(GroupLink.class, one));
      }
    }
    return given;
  }

  private static Stream<Object[]> rows(ExpectedEffect effect, Fault... faults) {
    return ROWS.entrySet().stream()
        .filter(row -> row.getValue() == effect)
        .flatMap(row -> Stream.of(faults).map(injected -> new Object[] {row.getKey(), injected}));
  }

  static Stream<Object[]> lostCalls() {
    return rows(ExpectedEffect.LOST, Fault.values());
  }

  static Stream<Object[]> lifecycleCalls() {
    return rows(ExpectedEffect.TOLD, Fault.FAILS);
  }

  static Stream<Object[]> linkAccessors() {
    return rows(ExpectedEffect.MAY_HALT, Fault.FAILS);
  }

  /// Bootstraps an unrelated group that has the same node IDs.
  private void bootstrapUnrelatedGroup() throws Exception {
    try (RestartableClusterFixture another =
        new RestartableClusterFixture(root.resolve("another"))) {
      another.bootstrapWithStableLeader();
      another.commit("first");
    }
  }

  /// Opens all three nodes and waits until n1 is leader and has committed a command.
  private void startGroup() throws Exception {
    members.openAll(BOOTSTRAP);
    await()
        .atMost(TIMEOUT)
        .until(() -> {
          // On a busy machine, another node can win despite its longer timeout.
          if (!members.isLedBy("n1")) {
            members.leader().admin().transfer(NodeId.of("n1")).join();
          }
          return members.isLedBy("n1") && members.tryCommit("first");
        });
  }

  private void awaitInjection() {
    await().atMost(TIMEOUT).until(() -> injections.get() > 0);
  }

  @Tag("long")
  @ParameterizedTest(name = "{0} {1}")
  @MethodSource("lostCalls")
  void nodeSurvivesFailedTransportCall(String row, Fault injected) throws Exception {
    bootstrapUnrelatedGroup();
    startGroup();
    fault = injected;
    failingMethod = row;

    CompletableFuture<Void> provoked = CompletableFuture.runAsync(() -> provoke(row));
    awaitInjection();
    if (injected != Fault.BLOCKS) {
      await().atMost(TIMEOUT).until(() -> members.tryCommit("during"));
      // A blocking transport stalls n1, so n2 and n3 must take over.
    } else if (CALLED_ON_RESTART.contains(row)) {
      await()
          .atMost(TIMEOUT)
          .until(() -> members.isLedBy("n2", "n3") && members.tryCommit("during"));
    }
    failingMethod = null;
    release.countDown();
    provoked.orTimeout(60, SECONDS).join();

    assertThat(members.halted).isEmpty();
    if (isShutdownMethod(row)) {
      members.open("n1", RESUME);
    }
    if (row.equals("GroupLink.refuse")) {
      members.open("n2", RESUME);
    }
    members.network().heal();
    await().atMost(TIMEOUT).until(() -> members.tryCommit("after"));
    await().atMost(TIMEOUT).until(() -> members.applied("n1").contains("after"));
    assertThat(members.halted).isEmpty();
  }

  private static boolean isShutdownMethod(String row) {
    return row.equals("Transport.closeGroup") || row.equals("Transport.leaving");
  }

  /// Makes n1 call the given transport method. For most methods, a restart does that.
  private void provoke(String row) {
    try {
      if (row.equals("Transport.reset") || row.equals("Transport.isAnsweredBy")) {
        members.network().isolate(NodeId.of("n2")); // n2 stays connected but stops responding
      } else if (row.equals("GroupLink.refuse")) {
        members.open("n2", "another/n2", RESUME);
      } else if (isShutdownMethod(row)) {
        members.close("n1");
      } else {
        members.open("n1", RESUME);
      }
    } catch (RaftException e) {
      throw new AssertionError(e);
    }
  }

  @Tag("long")
  @ParameterizedTest(name = "{0} {1}")
  @MethodSource("lifecycleCalls")
  void openOrCloseFailureReachesCallerAndNodeCanReopen(String row, Fault injected)
      throws Exception {
    startGroup();
    if (!row.equals("Transport.close")) {
      members.close("n1");
    }
    fault = injected;
    failingMethod = row;

    assertThatThrownBy(
            () -> {
              if (row.equals("Transport.close")) {
                members.close("n1");
              } else {
                members.open("n1", RESUME);
              }
            })
        .hasMessageContaining("injected failure in " + row);

    failingMethod = null;
    members.open("n1", RESUME);
    await().atMost(TIMEOUT).until(() -> members.tryCommit("after"));
    await().atMost(TIMEOUT).until(() -> members.applied("n1").contains("after"));
  }

  @Tag("long")
  @ParameterizedTest(name = "{0} {1}")
  @MethodSource("linkAccessors")
  void nodeKeepsRunningOrHaltsWithTheCauseWhenAConnectionGetterFails(String row, Fault injected)
      throws Exception {
    startGroup();
    members.close("n1");
    fault = injected;
    failingMethod = row;

    members.open("n1", RESUME);
    await().atMost(TIMEOUT).until(() -> members.tryCommit("during"));

    failingMethod = null;
    members.network().heal();
    await().atMost(TIMEOUT).until(() -> members.tryCommit("after"));
    // The other nodes commit without n1, so its halt may be reported only now.
    await()
        .atMost(TIMEOUT)
        .until(() -> members.halted.containsKey("n1") || members.applied("n1").contains("after"));
    if (members.halted.containsKey("n1")) {
      assertThat(members.halted.get("n1")).contains("injected failure in " + row);
      members.open("n1", RESUME);
    }
    await().atMost(TIMEOUT).until(() -> members.applied("n1").contains("after"));
  }
}
