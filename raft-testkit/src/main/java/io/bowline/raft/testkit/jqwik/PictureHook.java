package io.bowline.raft.testkit.jqwik;

import io.bowline.raft.testkit.campaign.Drawing;
import io.bowline.raft.testkit.campaign.Repetition;
import java.io.IOException;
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

/** The jqwik lifecycle hook that implements {@link Pictured}. Only jqwik instantiates it. */
public final class PictureHook implements AroundPropertyHook, AroundTryHook {
  /** Whether the property's first failure occurred again when its run was replayed. */
  private enum First {
    NONE_YET,
    REPEATS,
    DOES_NOT
  }

  /** Creates the hook; called by jqwik. */
  public PictureHook() {}

  @Override
  public TryExecutionResult aroundTry(
      TryLifecycleContext context, TryExecutor attempt, List<Object> parameters) {
    Store<First> first =
        Store.getOrCreate(PictureHook.class, Lifespan.PROPERTY, () -> First.NONE_YET);
    if (first.get() == First.DOES_NOT) {
      // Pass every shrunk sample, so that jqwik reports the original.
      return TryExecutionResult.satisfied();
    }
    TryExecutionResult result = attempt.execute(parameters);
    if (first.get() == First.NONE_YET
        && result.throwable().orElse(null) instanceof RaftProperty.Failed failed) {
      boolean repeats = Repetition.holds(failed.found, failed.application);
      first.update(none -> repeats ? First.REPEATS : First.DOES_NOT);
      if (!repeats) {
        return TryExecutionResult.falsified(
            new AssertionError(
                Repetition.DOES_NOT_REPEAT + "\nthis time " + failed.getMessage(), failed));
      }
    }
    return result;
  }

  @Override
  public PropertyExecutionResult aroundProperty(
      PropertyLifecycleContext context, PropertyExecutor property) {
    PropertyExecutionResult result = property.execute();
    if (result.throwable().orElse(null) instanceof RaftProperty.Failed failed) {
      String name =
          context.containerClass().getSimpleName() + "." + context.targetMethod().getName();
      return result.mapToFailed(
          new AssertionError(failed.getMessage() + "\npicture  " + draw(name, failed), failed));
    }
    return result;
  }

  private static String draw(String name, RaftProperty.Failed failed) {
    try {
      return Drawing.of(name, failed.found.plan(), failed.application).toAbsolutePath().toString();
    } catch (IOException e) {
      return "not written: " + e;
    }
  }
}
