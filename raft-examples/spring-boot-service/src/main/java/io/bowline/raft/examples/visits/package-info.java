/// Two versions of an HTTP service that replicates `Visits`: `BootService` with Spring Boot, and
/// `PlainService` in plain Java.
///
/// `Visits` uses the low-level interfaces: plain commands and its own snapshots. For a new service,
/// start from the `seats` example instead.
@NullMarked
package io.bowline.raft.examples.visits;

import org.jspecify.annotations.NullMarked;
