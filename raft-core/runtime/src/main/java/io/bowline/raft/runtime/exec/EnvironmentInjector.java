package io.bowline.raft.runtime.exec;

import io.bowline.raft.storage.RaftStorage;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Lets the simulator give a host its own executors, clock, disk and random numbers, and read a
/// node's failures. This package is exported only to Bowline's modules, which keeps these options
/// out of the public API. Thread-safe.
public final class EnvironmentInjector {
  private static volatile @Nullable BiConsumer<Object, NodeEnvironment> environmentSetter;

  private static volatile @Nullable BiConsumer<Object, UnaryOperator<RaftStorage>> decoratorSetter;

  private static volatile @Nullable Function<Object, FailureTracker> failuresGetter;

  private EnvironmentInjector() {}

  /// Called once by the node's class initializer.
  public static void registerFailuresGetter(Function<Object, FailureTracker> getter) {
    failuresGetter = getter;
  }

  /// Returns the failing work of a `RaftNode`, without running anything on its stages.
  public static FailureTracker failuresOf(Object node) {
    return Objects.requireNonNull(failuresGetter).apply(node);
  }

  /// Called once by the group builder's class initializer.
  public static void registerDecoratorSetter(
      BiConsumer<Object, UnaryOperator<RaftStorage>> setter) {
    decoratorSetter = setter;
  }

  /// Makes a `GroupBuilder` wrap the storage that it opens. A wrapped provider would not do,
  /// because the builder can rebuild only a directory that it opens itself.
  public static void decorateStorage(Object builder, UnaryOperator<RaftStorage> decorator) {
    Objects.requireNonNull(decoratorSetter).accept(builder, decorator);
  }

  /// Registers the function that sets a builder's environment. Called when the host builder class
  /// is initialized.
  public static void register(BiConsumer<Object, NodeEnvironment> setter) {
    environmentSetter = setter;
  }

  /// Makes the builder's host use this environment. The host does not close it.
  public static void inject(Object builder, NodeEnvironment environment) {
    BiConsumer<Object, NodeEnvironment> setter = environmentSetter;
    if (setter == null) {
      throw new IllegalStateException("the host builder class has not been initialized");
    }
    setter.accept(builder, environment);
  }
}
