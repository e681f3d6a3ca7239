/// Checks a cluster at the end of a run, after its faults have healed.
///
/// Internal to the testkit; may change in any release.
@NullMarked
package io.bowline.raft.testkit.cluster.healed;

import org.jspecify.annotations.NullMarked;
