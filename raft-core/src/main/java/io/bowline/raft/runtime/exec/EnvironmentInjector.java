package io.bowline.raft.runtime.exec;

import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets the simulator give a host its own executors, clock, disk and random numbers. This package is
 * exported only to the testkit, which keeps the option out of the public builder. Thread-safe.
 */
public final class EnvironmentInjector {
  private static volatile @Nullable BiConsumer<Object, NodeEnvironment> environmentSetter;

  private EnvironmentInjector() {}

  /**
   * Registers the function that sets a builder's environment. Called when the host builder class is
   * initialized.
   */
  public static void register(BiConsumer<Object, NodeEnvironment> setter) {
    environmentSetter = setter;
  }

  /** Makes the builder's host use this environment. The host does not close it. */
  public static void inject(Object builder, NodeEnvironment environment) {
    BiConsumer<Object, NodeEnvironment> setter = environmentSetter;
    if (setter == null) {
      throw new IllegalStateException("the host builder class has not been initialized");
    }
    setter.accept(builder, environment);
  }
}
