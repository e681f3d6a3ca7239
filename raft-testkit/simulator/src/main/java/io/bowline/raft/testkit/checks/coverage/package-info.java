/// Defines the coverage points: events, many of them rare, that must occur at least once in a batch
/// of simulation runs. This package does not depend on the classes that check invariants.
@NullMarked
package io.bowline.raft.testkit.checks.coverage;

import org.jspecify.annotations.NullMarked;
