package io.bowline.raft;

import static io.bowline.raft.OneNodeGroups.SINGLE_MEMBER;
import static io.bowline.raft.OneNodeGroups.awaitServing;
import static io.bowline.raft.OneNodeGroups.committed;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.runtime.exec.ForwardingEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.StorageOptions;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Injects each kind of failure into every method of the listener, metrics, executor and disk
/// interfaces, which applications can implement. A failure must affect only that call, or at worst
/// halt that node with the real cause. `ROWS` must list the expected effect for every method.
/// [StateMachineFailureTest] covers state machines and codecs.
@Tag("slow")
class ExtensionPointFailureTest {
  /// The expected effect of a failure on the node.
  enum ExpectedEffect {
    /// The node keeps running, and serves again once the fault is cleared.
    SERVES,
    /// The node keeps running, or halts and reports the exception. Its files stay intact.
    MAY_HALT
  }

  /// The ways in which user code can misbehave.
  enum Fault {
    THROWS,
    FAILS,
    REJECTS,
    BLOCKS,
    INTERRUPTS
  }

  static final Map<String, ExpectedEffect> ROWS = new TreeMap<>();

  static {
    for (String event : List.of("Gained", "Lost")) {
      ROWS.put("RaftListener.leadership" + event, ExpectedEffect.SERVES);
    }
    ROWS.put("RaftListener.leaderChanged", ExpectedEffect.SERVES);
    ROWS.put("RaftListener.healthChanged", ExpectedEffect.SERVES);
    ROWS.put("RaftListener.snapshotTaken", ExpectedEffect.SERVES);
    ROWS.put("RaftListener.membershipChanged", ExpectedEffect.SERVES);
    ROWS.put("RaftListener.stateRestored", ExpectedEffect.SERVES);
    ROWS.put("RaftListener.removed", ExpectedEffect.SERVES);
    ROWS.put("RaftListener.halted", ExpectedEffect.SERVES);
    ROWS.put("RaftMetrics.node", ExpectedEffect.SERVES);
    ROWS.put("Sink.set", ExpectedEffect.SERVES);
    ROWS.put("Sink.add", ExpectedEffect.SERVES);
    ROWS.put("Sink.time", ExpectedEffect.SERVES);
    ROWS.put("Sink.remove", ExpectedEffect.SERVES);
    ROWS.put("Sink.close", ExpectedEffect.SERVES);
    ROWS.put("Executor.execute", ExpectedEffect.SERVES); // the callback executor
    ROWS.put("Callback.run", ExpectedEffect.SERVES); // a callback attached to an outcome's future
    ROWS.put("RAFT.execute", ExpectedEffect.SERVES);
    ROWS.put("LOG.execute", ExpectedEffect.SERVES);
    ROWS.put("APPLY.execute", ExpectedEffect.SERVES);
    ROWS.put("BACKGROUND.execute", ExpectedEffect.SERVES);
    ROWS.put("STATE.execute", ExpectedEffect.SERVES);
    ROWS.put("RESTORE.execute", ExpectedEffect.SERVES);
    ROWS.put("MAINTENANCE.execute", ExpectedEffect.SERVES);
    ROWS.put("LIFECYCLE.execute", ExpectedEffect.SERVES);
    ROWS.put("READ.execute", ExpectedEffect.SERVES);
    for (Class<?> part : List.of(Disk.class, DiskFile.class)) {
      methods(part).forEach(method -> ROWS.put(method, ExpectedEffect.MAY_HALT));
    }
  }

  @TempDir static Path healthyDirectory;
  private static @Nullable OneNodeGroups healthyGroups;
  private static @Nullable RaftNode<String, Long> healthy;

  @TempDir Path directory;
  private OneNodeGroups groups = new OneNodeGroups(Path.of("."));
  private final CountDownLatch release = new CountDownLatch(1);
  private volatile @Nullable String failingMethod;
  private volatile Fault fault = Fault.THROWS;
  private final AtomicInteger injections = new AtomicInteger();

  /// Opens a healthy node in the same process, which the faults must not affect.
  @BeforeAll
  static void openHealthyNode() throws Exception {
    OneNodeGroups owner = new OneNodeGroups(healthyDirectory);
    healthyGroups = owner;
    healthy =
        awaitServing(
            owner
                .group(owner.host(_ -> {}), "straight", new CountingMachine())
                .bootstrap(SINGLE_MEMBER));
  }

  @AfterAll
  static void closeHealthyNode() {
    Objects.requireNonNull(healthyGroups).close();
  }

  private static RaftNode<String, Long> healthy() {
    return Objects.requireNonNull(healthy);
  }

  @BeforeEach
  void open() {
    groups = new OneNodeGroups(directory);
  }

  @AfterEach
  void close() {
    failingMethod = null;
    release.countDown();
    groups.close();
  }

  private GroupBuilder<String, Long> quick(RaftHost host, String id) {
    return groups
        .group(host, id, new CountingMachine())
        .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10))
        .config(OneNodeGroups.QUICK);
  }

  private static Set<String> methods(Class<?> type) {
    Set<String> names = new TreeSet<>();
    for (Method method : type.getMethods()) {
      if (!Modifier.isStatic(method.getModifiers())) {
        names.add(type.getSimpleName() + "." + method.getName());
      }
    }
    return names;
  }

  @Test
  void everyExtensionPointMethodHasAFailureTestCase() {
    Set<String> allMethods = new TreeSet<>();
    for (Class<?> type :
        List.of(
            RaftListener.class,
            RaftMetrics.class,
            RaftMetrics.Sink.class,
            Executor.class,
            Disk.class,
            DiskFile.class)) {
      allMethods.addAll(methods(type));
    }
    allMethods.add("Callback.run");
    for (NodeEnvironment.Stage stage : NodeEnvironment.Stage.values()) {
      if (stage != NodeEnvironment.Stage.CALLBACK) {
        allMethods.add(stage + ".execute");
      }
    }

    assertThat(ROWS.keySet()).containsExactlyElementsOf(allMethods);
  }

  @Test
  void metricsSinkIsClosedExactlyOnce() throws Exception {
    NoOpSink sink = new NoOpSink();
    RaftHost host = groups.host(h -> h.metrics((_, _) -> sink));
    RaftNode<String, Long> node =
        awaitServing(
            groups.group(host, "measured", new CountingMachine()).bootstrap(SINGLE_MEMBER));
    assertThat(sink.closed).hasValue(0);

    assertThat(node.close(Duration.ofSeconds(10))).isTrue();
    assertThat(sink.closed).hasValue(1);
    assertThat(node.close(Duration.ofSeconds(10))).isTrue();
    assertThat(sink.closed).hasValue(1);
  }

  /// Combines each method with each fault that applies to it. Only executors can reject tasks.
  static Stream<Object[]> methodsAndFaults() {
    return ROWS.keySet().stream()
        .flatMap(row -> Stream.of(Fault.values()).map(fault -> new Object[] {row, fault}))
        .filter(pair -> pair[1] != Fault.REJECTS || ((String) pair[0]).endsWith(".execute"))
        .filter(pair -> pair[1] != Fault.BLOCKS || isBlockable((String) pair[0]));
  }

  /// Whether the test may make the named method block. Executor methods are excluded, because a
  /// node that cannot run any task has no behavior to check.
  private static boolean isBlockable(String row) {
    return !row.endsWith(".execute");
  }

  private static boolean isStage(String row) {
    return row.endsWith(".execute") && !row.startsWith("Executor.");
  }

  private void injectFault(String method) {
    if (!method.equals(failingMethod)) {
      return;
    }
    if (isStage(method) && injections.incrementAndGet() > 3) {
      // Fail the node's executors only three times. If they always failed, the node could not even
      // time out its requests.
      return;
    }
    if (fault == Fault.THROWS) {
      throw new IllegalStateException("injected failure in " + method);
    }
    if (fault == Fault.FAILS) {
      throw new NoClassDefFoundError("injected failure in " + method);
    }
    if (fault == Fault.REJECTS) {
      throw new RejectedExecutionException("injected failure in " + method);
    }
    if (fault == Fault.INTERRUPTS) {
      Thread.currentThread().interrupt();
    } else {
      block();
    }
  }

  /// Injects the configured fault into a future's callback. Does nothing on the test's own thread,
  /// where the callback runs if the future was already complete when it was attached.
  private void injectCallbackFault(Thread owner) {
    if (!Thread.currentThread().equals(owner)) {
      injectFault("Callback.run");
    }
  }

  private void block() {
    while (true) {
      try {
        release.await();
        return;
      } catch (InterruptedException e) {
        throw new AssertionError("unexpected interrupt", e);
      }
    }
  }

  /// Returns a proxy that injects the configured fault before it delegates.
  private <T> T faulty(Class<T> type, T healthy) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              injectFault(type.getSimpleName() + "." + method.getName());
              Object result;
              try {
                result = method.invoke(healthy, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
              if (result instanceof DiskFile file) {
                return faulty(DiskFile.class, file);
              }
              return result instanceof RaftMetrics.Sink sink
                  ? faulty(RaftMetrics.Sink.class, sink)
                  : result;
            }));
  }

  private static final class NoOpSink implements RaftMetrics.Sink {
    private final AtomicInteger closed = new AtomicInteger();

    @Override
    public void set(String name, long value) {}

    @Override
    public void set(String name, io.bowline.raft.model.NodeId peer, long value) {}

    @Override
    public void add(String name, long delta) {}

    @Override
    public void time(String name, long nanos) {}

    @Override
    public void close() {
      closed.incrementAndGet();
    }
  }

  /// An environment whose executors inject the configured fault. Only the node under test uses it.
  private final class FaultyEnvironment extends ForwardingEnvironment {
    FaultyEnvironment(NodeEnvironment healthy) {
      super(healthy);
    }

    @Override
    public Executor executor(Stage stage) {
      Executor healthy = super.executor(stage);
      String name = stage == Stage.CALLBACK ? "Executor.execute" : stage + ".execute";
      return task -> {
        injectFault(name);
        healthy.execute(task);
      };
    }
  }

  @Execution(ExecutionMode.CONCURRENT)
  @ParameterizedTest(name = "{0} {1}")
  @MethodSource("methodsAndFaults")
  void failureAffectsOnlyThatCallOrHaltsOnlyThatNode(String row, Fault injected) throws Exception {
    NodeEnvironment real = NodeEnvironment.real("n1", null, faulty(Disk.class, new FileDisk()));
    RaftHost faultyHost =
        groups.host(h ->
            h.environment(new FaultyEnvironment(real))
                .metrics(faulty(RaftMetrics.class, (_, _) -> new NoOpSink())));
    List<String> halted = new CopyOnWriteArrayList<>();
    RaftListener listener =
        new RaftListener() {
          @Override
          public void halted(String reason) {
            halted.add(reason);
          }
        };
    RaftNode<String, Long> node =
        awaitServing(
            quick(faultyHost, "harmed")
                .listener(faulty(RaftListener.class, listener))
                .bootstrap(SINGLE_MEMBER));

    fault = injected;
    failingMethod = row;
    List<CompletableFuture<?>> calls = new ArrayList<>();
    Thread owner = Thread.currentThread();
    for (int i = 0; i < 20; i++) {
      calls.add(node.propose("x").whenComplete((_, _) -> injectCallbackFault(owner)));
      calls.add(node.read("x"));
    }
    calls.add(node.snapshot());
    assertThat(committed(healthy().propose("y"))).isPositive();
    for (CompletableFuture<?> call : calls) {
      if (injected != Fault.BLOCKS) {
        assertThat(call.handle((_, _) -> "ended").orTimeout(20, SECONDS).join()).isNotNull();
      }
    }
    // Stop injecting the fault, unless it targets the metrics sink's close(), which is not called
    // until the node closes below.
    if (!row.equals("Sink.close")) {
      failingMethod = null;
    }
    release.countDown();
    for (CompletableFuture<?> call : calls) {
      assertThat(call.handle((_, _) -> "ended").orTimeout(20, SECONDS).join()).isNotNull();
    }

    NodeStatus status = node.status().orTimeout(20, SECONDS).join();
    if (status.haltedBecause() == null) {
      assertThat(halted).isEmpty();
      awaitServing(node);
      assertThat(halted).isEmpty();
    } else {
      assertThat(ROWS.get(row)).isEqualTo(ExpectedEffect.MAY_HALT);
      String reason =
          injected == Fault.INTERRUPTS ? "a write to the log failed" : "injected failure in " + row;
      assertThat(status.haltedBecause()).contains(reason);
    }
    assertThat(node.close(Duration.ofSeconds(10))).isTrue();
    assertThat(Outcome.class.isInstance(node.propose("z").orTimeout(20, SECONDS).join())).isTrue();
    awaitServing(quick(groups.host(_ -> {}), "harmed").resume());
    real.close();
  }
}
