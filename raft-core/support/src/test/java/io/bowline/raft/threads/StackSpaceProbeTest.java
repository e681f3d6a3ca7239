package io.bowline.raft.threads;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

// Tagged slow because it needs the C2 JIT compiler, which is disabled when only the fast tests
// run.
@Tag("slow")
class StackSpaceProbeTest {
  private boolean probePassed;

  @Test
  void callerUnwindingFromAnOverflowIsAdmittedOnlyWithEnoughStackToLoadAClass() throws Exception {
    // Warm up until the C2 JIT compiler has compiled the stack check. That is the worst case,
    // because its frames are then smallest and it guarantees the least free stack.
    for (int i = 0; i < 2_000_000; i++) {
      StackSpaceProbe.require();
    }
    URL[] library = {StackSpaceProbe.class.getProtectionDomain().getCodeSource().getLocation()};
    try (URLClassLoader loader = new URLClassLoader(library, null)) {
      Callable<Class<?>> load = () -> loader.loadClass(DeferredWakeups.class.getName());
      FutureTask<Class<?>> loaded = new FutureTask<>(() -> callAtDeepestAdmittedFrame(load));
      new Thread(null, loaded, "deep", 320 << 10).start();

      assertThat(loaded.get().getClassLoader()).isSameAs(loader);
    }
  }

  /// Runs the action with the least free stack that `StackSpaceProbe` accepts. Recurses until the
  /// stack overflows, and then unwinds one frame at a time until the check passes.
  @SuppressWarnings("InfiniteRecursion")
  private <T> T callAtDeepestAdmittedFrame(Callable<T> action) throws Exception {
    try {
      return callAtDeepestAdmittedFrame(action);
    } catch (StackOverflowError overflow) {
      if (probePassed) {
        throw overflow;
      }
      StackSpaceProbe.require();
      probePassed = true;
      return action.call();
    }
  }
}
