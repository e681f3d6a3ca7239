/**
 * The {@code mutants} command, which makes small changes to the library and reports those that
 * neither the simulator nor the unit tests detect.
 */
@NullMarked
package io.bowline.raft.testkit.cli.mutation;

import org.jspecify.annotations.NullMarked;
