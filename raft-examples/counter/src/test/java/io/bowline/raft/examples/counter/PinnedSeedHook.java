package io.bowline.raft.examples.counter;

import io.bowline.raft.testkit.jqwik.Pictured;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyAttributes;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/// Keeps this project's build short and repeatable, by giving the properties that run simulations a
/// fixed seed and fewer tries. With `-Dbowline.properties.seed=N`, they make all their tries from
/// that seed instead.
///
/// jqwik finds the hook in `META-INF/services`, so a property that is copied to another project
/// tries new faults in every build.
public final class PinnedSeedHook implements AroundPropertyHook {
  private static final String SEED = "2026";
  private static final int TRIES = 8;

  @Override
  public PropagationMode propagateTo() {
    return PropagationMode.ALL_DESCENDANTS;
  }

  @Override
  public PropertyExecutionResult aroundProperty(
      PropertyLifecycleContext context, PropertyExecutor property) {
    boolean runsSimulations =
        context.findAnnotation(Pictured.class).isPresent()
            || !context.findAnnotationsInContainer(Pictured.class).isEmpty();
    PropertyAttributes attributes = context.attributes();
    if (runsSimulations && attributes.seed().isEmpty()) {
      String chosen = System.getProperty("bowline.properties.seed");
      attributes.setSeed(chosen == null ? SEED : chosen);
      if (chosen == null) {
        attributes.setTries(TRIES);
      }
    }
    return property.execute();
  }
}
