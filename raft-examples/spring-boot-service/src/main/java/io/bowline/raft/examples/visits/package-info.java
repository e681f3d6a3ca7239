/**
 * Two versions of an HTTP service that replicates {@code Visits}: {@code BootService} with Spring
 * Boot, and {@code PlainService} in plain Java.
 *
 * <p>{@code Visits} uses the low-level interfaces: plain commands and its own snapshots. For a new
 * service, start from the {@code seats} example instead.
 */
@NullMarked
package io.bowline.raft.examples.visits;

import org.jspecify.annotations.NullMarked;
