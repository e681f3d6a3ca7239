package io.bowline.raft.examples.counter;

import io.bowline.raft.testkit.jqwik.Pictured;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.Property;

/// Marks a jqwik property that runs a simulated cluster. It makes few tries, because each is a full
/// simulation. In this project's build, [PinnedSeedHook] chooses the seed.
@Property(tries = 20, edgeCases = EdgeCasesMode.NONE)
@Pictured
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@interface FaultProperty {}
