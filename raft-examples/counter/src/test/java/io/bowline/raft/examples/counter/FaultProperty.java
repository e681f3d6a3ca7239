package io.bowline.raft.examples.counter;

import io.bowline.raft.testkit.jqwik.Pictured;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.Property;

/**
 * Marks a jqwik property that runs a simulated cluster. It makes few tries, because each is a full
 * simulation. The seed is fixed so that every build tests the same faults; remove it to try new
 * ones.
 */
@Property(tries = 8, seed = "2026", edgeCases = EdgeCasesMode.NONE)
@Pictured
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@interface FaultProperty {}
