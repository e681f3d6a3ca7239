/**
 * Two versions of an HTTP service that replicates {@code Visits}: {@code BootService} with Spring
 * Boot, and {@code PlainService} in plain Java.
 *
 * <p>{@code Visits} uses the low-level interfaces: plain commands and its own snapshots. For a new
 * service, declare a {@code RocksService} instead, as docs/spring-boot.md shows.
 */
@NullMarked
package io.bowline.raft.examples.visits;

import org.jspecify.annotations.NullMarked;
