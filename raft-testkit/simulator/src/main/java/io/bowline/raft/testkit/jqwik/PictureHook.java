package io.bowline.raft.testkit.jqwik;

import java.util.List;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.AroundTryHook;
import net.jqwik.api.lifecycle.Lifespan;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import net.jqwik.api.lifecycle.Store;
import net.jqwik.api.lifecycle.TryExecutionResult;
import net.jqwik.api.lifecycle.TryExecutor;
import net.jqwik.api.lifecycle.TryLifecycleContext;

/// The jqwik lifecycle hook that implements [Pictured]. Only jqwik instantiates it.
public final class PictureHook implements AroundPropertyHook, AroundTryHook {
  /// Whether the property's first failure occurred again when its run was replayed.
  private enum FirstFailure {
    NONE_YET,
    REPRODUCIBLE,
    NOT_REPRODUCIBLE
  }

  /// Creates the hook; called by jqwik.
  public PictureHook() {}

  @Override
  public TryExecutionResult aroundTry(
      TryLifecycleContext context, TryExecutor attempt, List<Object> parameters) {
    Store<FirstFailure> first =
        Store.getOrCreate(PictureHook.class, Lifespan.PROPERTY, () -> FirstFailure.NONE_YET);
    if (first.get() == FirstFailure.NOT_REPRODUCIBLE) {
      // The first failure was not reproducible, so shrinking it is pointless. Report every smaller
      // sample as passing, which makes jqwik report the original one.
      return TryExecutionResult.satisfied();
    }
    TryExecutionResult result = attempt.execute(parameters);
    if (first.get() == FirstFailure.NONE_YET
        && result.throwable().orElse(null) instanceof PropertyFailure failed) {
      boolean repeats = failed.repeats();
      first.update(_ -> repeats ? FirstFailure.REPRODUCIBLE : FirstFailure.NOT_REPRODUCIBLE);
      if (!repeats) {
        return TryExecutionResult.falsified(failed.asUnrepeatable());
      }
    }
    return result;
  }

  @Override
  public PropertyExecutionResult aroundProperty(
      PropertyLifecycleContext context, PropertyExecutor property) {
    PropertyExecutionResult result = property.execute();
    if (result.throwable().orElse(null) instanceof PropertyFailure failed) {
      String name =
          context.containerClass().getSimpleName() + "." + context.targetMethod().getName();
      return result.mapToFailed(failed.addCommands().withPicture(name));
    }
    return result;
  }
}
