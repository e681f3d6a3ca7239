package io.bowline.raft;

import static io.bowline.raft.OneNodeGroups.SINGLE_MEMBER;
import static io.bowline.raft.OneNodeGroups.awaitServing;
import static io.bowline.raft.OneNodeGroups.committed;
import static io.bowline.raft.OneNodeGroups.outcome;
import static io.bowline.raft.Polling.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.runtime.exec.PauseSkippingEnvironment;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Injects each kind of failure into the user code that writes and restores snapshots. A failure
/// while writing loses only that snapshot. A failure while restoring halts the node with the cause.
@Timeout(120)
class SnapshotCodeFailureTest {
  enum Fault {
    EXCEPTION,
    ERROR,
    BLOCKS,
    INTERRUPTS
  }

  private static final List<String> TAKING =
      List.of(
          "Snapshottable.snapshot",
          "StateSnapshot.writeTo",
          "StateSnapshot.close",
          "SnapshotCompression.code",
          "SnapshotCompression.compress");

  private static final List<String> STARTING =
      List.of("Snapshottable.restore", "SnapshotCompression.decompress");

  @TempDir Path directory;
  private OneNodeGroups groups = new OneNodeGroups(Path.of("."));
  private final List<String> halted = new CopyOnWriteArrayList<>();
  private final CountDownLatch reached = new CountDownLatch(1);
  private final CountDownLatch release = new CountDownLatch(1);
  private final PauseSkippingEnvironment clock = new PauseSkippingEnvironment("n1");
  private volatile @Nullable String failingMethod;
  private volatile boolean isIsolated = true;
  private volatile Fault fault = Fault.EXCEPTION;

  @BeforeEach
  void open() {
    groups = new OneNodeGroups(directory);
  }

  @AfterEach
  void close() {
    clearFault();
    groups.close();
    clock.close();
  }

  private void clearFault() {
    failingMethod = null;
    release.countDown();
  }

  private static Stream<Arguments> withEachFault(List<String> methods) {
    return methods.stream()
        .flatMap(method -> Stream.of(Fault.values()).map(fault -> Arguments.of(method, fault)));
  }

  static Stream<Arguments> taking() {
    return Stream.concat(
        withEachFault(TAKING).map(both -> Arguments.of(both.get()[0], both.get()[1], true)),
        withEachFault(List.of("StateSnapshot.writeTo", "StateSnapshot.close"))
            .map(both -> Arguments.of(both.get()[0], both.get()[1], false)));
  }

  static Stream<Arguments> starting() {
    return withEachFault(STARTING);
  }

  private void injectFault(String method) throws InterruptedException {
    if (!method.equals(failingMethod)) {
      return;
    }
    reached.countDown();
    switch (fault) {
      case EXCEPTION -> throw new IllegalStateException("injected failure in " + method);
      case ERROR -> throw new NoClassDefFoundError("injected failure in " + method);
      case BLOCKS -> release.await();
      case INTERRUPTS -> Thread.currentThread().interrupt();
    }
  }

  /// Returns a proxy that injects the configured fault before it delegates.
  @SuppressWarnings("unchecked") // the proxy implements all of the given types
  private <T> T faulty(T delegate, Class<?>... types) {
    return (T)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            types,
            (_, method, arguments) -> {
              injectFault(method.getDeclaringClass().getSimpleName() + "." + method.getName());
              Object result;
              try {
                result = method.invoke(delegate, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
              return result instanceof StateSnapshot taken
                  ? faulty(isIsolated ? taken : undeclared(taken), StateSnapshot.class)
                  : result;
            });
  }

  @SuppressWarnings("UnnecessaryMethodReference") // it hides isIsolated()
  private static StateSnapshot undeclared(StateSnapshot view) {
    return view::writeTo;
  }

  /// A custom compression that leaves the data unchanged.
  private static final class Plain implements SnapshotCompression {
    @Override
    public int code() {
      return LEAST_OWN_CODE;
    }

    @Override
    public OutputStream compress(OutputStream out) {
      return out;
    }

    @Override
    public InputStream decompress(InputStream in) {
      return in;
    }
  }

  private GroupBuilder<String, Long> group(StateMachine<String, Long> machine) throws Exception {
    SnapshotCompression compression = faulty(new Plain(), SnapshotCompression.class);
    return groups
        .host(host -> host.environment(clock))
        .group(GroupId.of("g"), machine)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .config(OneNodeGroups.CONFIG)
        .directory(directory.resolve("g"))
        .snapshots(SnapshotConfig.defaults().withCompression(compression))
        .listener(
            new RaftListener() {
              @Override
              public void halted(String reason) {
                halted.add(reason);
              }
            });
  }

  private StateMachine<String, Long> counting() {
    return faulty(new CountingMachine(), StateMachine.class, Snapshottable.class);
  }

  /// Advances the clock past the call's deadline, and returns its outcome.
  private Outcome<Long> outcomeInTime(RaftNode<?, ?> node, CompletableFuture<Outcome<Long>> call) {
    // The status is answered after the call has been admitted.
    node.status().join();
    clock.advance(StableLeader.PROPOSAL_TIMEOUT.multipliedBy(2));
    return outcome(call);
  }

  private static SnapshotOutcome awaitOutcome(CompletableFuture<SnapshotOutcome> taking) {
    return taking.orTimeout(60, SECONDS).join();
  }

  @ParameterizedTest(name = "{0} {1} isolated={2}")
  @MethodSource("taking")
  void failureWhileSnapshottingAffectsOnlyThatSnapshot(
      String method, Fault injected, boolean isolates) throws Exception {
    isIsolated = isolates;
    RaftNode<String, Long> node = awaitServing(group(counting()).bootstrap(SINGLE_MEMBER));

    fault = injected;
    failingMethod = method;
    CompletableFuture<SnapshotOutcome> taking = node.admin().within(Duration.ofHours(1)).snapshot();
    assertThat(reached.await(60, SECONDS)).isTrue();
    if (injected == Fault.BLOCKS) {
      boolean blocksApply = method.equals("Snapshottable.snapshot") || !isolates;
      CompletableFuture<Outcome<Long>> call = node.propose("x");
      assertThat(blocksApply ? outcomeInTime(node, call) : outcome(call))
          .isInstanceOf(blocksApply ? Outcome.Unknown.class : Outcome.Committed.class);
    }
    clearFault();

    boolean isLost = injected == Fault.EXCEPTION || injected == Fault.ERROR;
    boolean isWritten = method.equals("StateSnapshot.close");
    assertThat(awaitOutcome(taking))
        .isInstanceOf(
            isLost && !isWritten ? SnapshotOutcome.NotTaken.class : SnapshotOutcome.Taken.class);
    committed(node.propose("y"));
    await().until(() -> awaitOutcome(node.snapshot()) instanceof SnapshotOutcome.Taken);
    assertThat(halted).isEmpty();
  }

  @Test
  void longWriteOfTheLiveStateLogsTheRemedy() throws Exception {
    CountingMachine machine = new CountingMachine();
    machine.onSnapshot = () -> clock.advance(Duration.ofSeconds(2));
    isIsolated = false;
    RaftNode<String, Long> node =
        awaitServing(
            group(faulty(machine, StateMachine.class, Snapshottable.class))
                .bootstrap(SINGLE_MEMBER));

    try (LogCapture log = new LogCapture()) {
      assertThat(awaitOutcome(node.snapshot())).isInstanceOf(SnapshotOutcome.Taken.class);

      assertThat(log.lines("StateSnapshot.isolated")).hasSize(1);
    }
  }

  @ParameterizedTest(name = "{0} {1}")
  @MethodSource("starting")
  void restoreFailureHaltsNodeWithTheCause(String method, Fault injected) throws Exception {
    RaftNode<String, Long> node = awaitServing(group(counting()).bootstrap(SINGLE_MEMBER));
    long count = committed(node.propose("x"));
    assertThat(awaitOutcome(node.snapshot())).isInstanceOf(SnapshotOutcome.Taken.class);
    groups.close();
    open();

    fault = injected;
    failingMethod = method;
    RaftNode<String, Long> again = group(counting()).resume();
    assertThat(reached.await(60, SECONDS)).isTrue();
    if (injected == Fault.BLOCKS) {
      assertThat(outcomeInTime(again, again.read("count")))
          .isNotInstanceOf(Outcome.Committed.class);
    } else if (injected != Fault.INTERRUPTS) {
      await().untilAsserted(() -> assertThat(halted).hasSize(1));
      assertThat(halted.getFirst())
          .contains(injected == Fault.ERROR ? "NoClassDefFoundError" : "IllegalStateException")
          .doesNotContain("injected failure");
      groups.close();
      clearFault();
      open();
      again = group(counting()).resume();
    }
    clearFault();

    awaitServing(again);
    assertThat(committed(again.read("count"))).isGreaterThan(count);
  }

  @Test
  void unreadableStateRecordsPreventOpening() throws Exception {
    failingMethod = "DurableState.stored";
    try (DatabaseBackedStateMachine stored =
        new DatabaseBackedStateMachine(directory.resolve("db"), () -> {})) {
      StateMachine<String, Long> machine = faulty(stored, StateMachine.class, DurableState.class);

      assertThatThrownBy(() -> group(machine).bootstrap(SINGLE_MEMBER))
          .isInstanceOf(RaftException.class)
          .hasStackTraceContaining("injected failure in DurableState.stored");

      clearFault();
      awaitServing(group(machine).resume());
      groups.close();
    }
  }
}
