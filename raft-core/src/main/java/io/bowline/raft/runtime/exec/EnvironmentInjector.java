package io.bowline.raft.runtime.exec;

import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets a host live in another world: with threads, a clock, a disk and random numbers that the
 * simulator makes. This package is exported to the testkit alone, so that an embedder, who has no
 * use for it, does not find it among the settings of a host.
 */
public final class EnvironmentInjector {
  private static volatile @Nullable BiConsumer<Object, NodeEnvironment> hosts;

  private EnvironmentInjector() {}

  /** By the class whose instances make hosts, as soon as it is loaded. */
  public static void leadsTo(BiConsumer<Object, NodeEnvironment> builders) {
    hosts = builders;
  }

  /** Has that builder make a host which lives in that world, and does not close it. */
  public static void enter(Object builder, NodeEnvironment world) {
    BiConsumer<Object, NodeEnvironment> builders = hosts;
    if (builders == null) {
      throw new IllegalStateException("no builder of hosts is loaded");
    }
    builders.accept(builder, world);
  }
}
