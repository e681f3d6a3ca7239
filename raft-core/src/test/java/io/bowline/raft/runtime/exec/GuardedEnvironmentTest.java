package io.bowline.raft.runtime.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.storage.directory.Fixture;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

/** Tests the counting of outstanding tasks and the isolation of user code. */
class GuardedEnvironmentTest {
  private final ManualEnvironment environment = new ManualEnvironment();
  private final GuardedEnvironment world =
      new GuardedEnvironment(environment, Fixture.GROUP, Fixture.NODE);

  @Test
  void aTimerEndsOnceWhetherItRingsOrIsCancelled() {
    List<String> rang = new ArrayList<>();
    Runnable first = world.schedule(world.nanoTime() + 1, () -> rang.add("first"));
    Runnable second = world.schedule(world.nanoTime() + 9, () -> rang.add("second"));
    environment.pass(1);
    assertThat(world.underWay()).isOne();

    List.of(first, second, second).forEach(Runnable::run);

    assertThat(rang).containsExactly("first");
    assertThat(world.underWay()).isZero();
    assertThat(environment.timers()).isZero();
  }

  @Test
  void backgroundWorkThatThrowsOrIsRefusedIsNotUnderWay() {
    world
        .executor(Stage.BACKGROUND)
        .execute(
            () -> {
              throw new AssertionError("foreign");
            });
    environment.run();
    environment.refusing.add(Stage.BACKGROUND);

    assertThatThrownBy(() -> world.executor(Stage.BACKGROUND).execute(() -> {}))
        .isInstanceOf(RejectedExecutionException.class);

    assertThat(world.underWay()).isZero();
  }

  @Test
  void eachCallOfAMetricsSinkIsGuarded() {
    List<Throwable> fatal = new ArrayList<>();
    world.foreign().onFatal(fatal::add);
    Object sink =
        Proxy.newProxyInstance(
            NodeMetrics.class.getClassLoader(),
            new Class<?>[] {NodeMetrics.Sink.class},
            (self, method, arguments) -> {
              Thread.currentThread().interrupt();
              throw new OutOfMemoryError(method.getName());
            });
    NodeMetrics guarded = new NodeMetrics((NodeMetrics.Sink) sink, world.foreign());

    for (Runnable call :
        List.<Runnable>of(
            () -> guarded.setTerm(1),
            () -> guarded.setPeerProgress(Fixture.NODE, 1, 1, 1, 1),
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
