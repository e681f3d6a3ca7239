package io.bowline.raft.runtime.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.storage.directory.StorageFixture;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

/// Tests the counting of outstanding tasks and the isolation of user code.
class GuardedEnvironmentTest {
  private final ManualEnvironment environment = new ManualEnvironment();
  private final GuardedEnvironment nodeEnvironment =
      new GuardedEnvironment(environment, StorageFixture.GROUP, StorageFixture.NODE);

  @Test
  void timerLeavesTheOutstandingCountExactlyOnceWhetherFiredOrCancelled() {
    List<String> fired = new ArrayList<>();
    Runnable first =
        nodeEnvironment.schedule(nodeEnvironment.nanoTime() + 1, () -> fired.add("first"));
    Runnable second =
        nodeEnvironment.schedule(nodeEnvironment.nanoTime() + 9, () -> fired.add("second"));
    environment.advance(1);
    assertThat(nodeEnvironment.outstandingTasks()).isOne();

    List.of(first, second, second).forEach(Runnable::run);

    assertThat(fired).containsExactly("first");
    assertThat(nodeEnvironment.outstandingTasks()).isZero();
    assertThat(environment.timers()).isZero();
  }

  @Test
  void failedOrRejectedBackgroundTaskIsNotOutstanding() {
    nodeEnvironment
        .executor(Stage.BACKGROUND)
        .execute(() -> {
          throw new AssertionError("foreign");
        });
    environment.run();
    environment.rejecting.add(Stage.BACKGROUND);

    assertThatThrownBy(() -> nodeEnvironment.executor(Stage.BACKGROUND).execute(() -> {}))
        .isInstanceOf(RejectedExecutionException.class);

    assertThat(nodeEnvironment.outstandingTasks()).isZero();
  }

  @Test
  void exceptionFromAnyMetricsSinkMethodIsCaught() {
    List<Throwable> fatal = new ArrayList<>();
    nodeEnvironment.guard().onFatal(fatal::add);
    Object sink =
        Proxy.newProxyInstance(
            NodeMetrics.class.getClassLoader(),
            new Class<?>[] {NodeMetrics.Sink.class},
            (_, method, _) -> {
              Thread.currentThread().interrupt();
              throw new OutOfMemoryError(method.getName());
            });
    NodeMetrics guarded = new NodeMetrics((NodeMetrics.Sink) sink, nodeEnvironment.guard());

    for (Runnable call :
        List.<Runnable>of(
            () -> guarded.setTerm(1),
            () -> guarded.setPeerProgress(StorageFixture.NODE, 1, 1, 1, 1),
            () -> guarded.countElections(1),
            () -> guarded.countRefusals("closed", 1),
            () -> guarded.recordFsync(1),
            guarded::close)) {
      call.run();
      assertThat(Thread.interrupted()).isFalse();
    }

    assertThat(fatal)
        .extracting(Throwable::getMessage)
        .containsExactly("set", "set", "set", "set", "set", "add", "add", "time", "close");
  }
}
