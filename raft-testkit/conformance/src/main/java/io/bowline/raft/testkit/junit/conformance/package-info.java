/// Conformance tests for implementations of the interfaces in `io.bowline.raft.storage` and
/// `io.bowline.raft.transport`. Extend
/// [io.bowline.raft.testkit.junit.conformance.StorageConformance] or
/// [io.bowline.raft.testkit.junit.conformance.TransportConformance]; see docs/guide/extensions.md.
///
/// This package needs the optional JUnit dependency.
@NullMarked
package io.bowline.raft.testkit.junit.conformance;

import org.jspecify.annotations.NullMarked;
