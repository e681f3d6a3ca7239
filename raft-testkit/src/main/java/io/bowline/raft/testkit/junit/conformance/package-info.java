/**
 * Conformance tests for implementations of the interfaces in {@code io.bowline.raft.storage} and
 * {@code io.bowline.raft.transport}. Extend {@link
 * io.bowline.raft.testkit.junit.conformance.StorageConformance} or {@link
 * io.bowline.raft.testkit.junit.conformance.TransportConformance}; see docs/guide/extensions.md.
 *
 * <p>This package needs the optional JUnit dependency.
 */
@NullMarked
package io.bowline.raft.testkit.junit.conformance;

import org.jspecify.annotations.NullMarked;
