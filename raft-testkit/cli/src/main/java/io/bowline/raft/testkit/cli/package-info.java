/**
 * The testkit's command-line tool. {@code simulate} runs batches of simulations or replays one,
 * {@code hunt} measures how quickly they detect deliberately injected bugs, {@code mutants} runs
 * mutation tests, and {@code speed} profiles the simulator.
 */
@NullMarked
package io.bowline.raft.testkit.cli;

import org.jspecify.annotations.NullMarked;
