/**
 * A replicated counter service. {@code Counters} (the state machine) and {@code CounterMain} (the
 * server) show the code an application needs; read them first. {@code Demo} counts words while it
 * kills the leader and changes the membership.
 */
@NullMarked
package io.bowline.raft.examples.counter;

import org.jspecify.annotations.NullMarked;
