package io.bowline.raft.testkit.jqwik.hook;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/**
 * Adds the list of commands to the failure that remains after jqwik has shrunk a property's sample.
 * It leaves every other result unchanged.
 *
 * <p>jqwik finds the hook in {@code META-INF/services}, so a property needs no annotation. The
 * module cannot declare that service, because jqwik is optional. On the module path, {@code
 * Pictured} does this work instead.
 */
public final class FinalFailureHook implements AroundPropertyHook {
  @Override
  public PropagationMode propagateTo() {
    return PropagationMode.ALL_DESCENDANTS;
  }

  @Override
  public PropertyExecutionResult aroundProperty(
      PropertyLifecycleContext context, PropertyExecutor property) {
    PropertyExecutionResult result = property.execute();
    return result.throwable().orElse(null) instanceof PropertyFailure failed
        ? result.mapToFailed(failed.withCommands())
        : result;
  }
}
