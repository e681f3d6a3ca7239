package io.bowline.raft.examples.counter;

import io.bowline.raft.testkit.jqwik.Pictured;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.Property;

/**
 * Marks a property that runs a simulated cluster. Each try is a full simulation, so there are few
 * tries. The fixed seed makes coverage reproducible; remove it to explore new schedules.
 */
@Property(tries = 8, seed = "2026", edgeCases = EdgeCasesMode.NONE)
@Pictured
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@interface FaultProperty {}
