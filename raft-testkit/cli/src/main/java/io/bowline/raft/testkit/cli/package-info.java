/**
 * The testkit's command-line tool. {@code simulate} runs campaigns and replays seeds, {@code hunt}
 * measures how quickly seeded bugs are detected, {@code mutants} runs mutation tests, and {@code
 * speed} profiles the simulator.
 */
@NullMarked
package io.bowline.raft.testkit.cli;

import org.jspecify.annotations.NullMarked;
