package io.bowline.raft.threads;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow") // The fast tier runs without the C2 compiler.
class StackSpaceProbeTest {
  private boolean probePassed;

  @Test
  void callerUnwindingFromAnOverflowIsAdmittedOnlyWithEnoughStackToLoadAClass() throws Exception {
    // The probe uses the least stack once C2 has compiled it.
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

  /** Overflows the stack, then unwinds until the probe passes and runs the action once. */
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
