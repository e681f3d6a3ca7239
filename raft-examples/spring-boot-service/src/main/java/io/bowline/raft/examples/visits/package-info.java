/**
 * Two versions of an HTTP service that replicates {@code Visits}: {@code BootService} with Spring
 * Boot, and {@code PlainService} in plain Java.
 */
@NullMarked
package io.bowline.raft.examples.visits;

import org.jspecify.annotations.NullMarked;
