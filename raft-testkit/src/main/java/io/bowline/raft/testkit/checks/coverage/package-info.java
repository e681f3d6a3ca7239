/** Owns the coverage points: rare events that a campaign must reach. Uses no checker. */
@NullMarked
package io.bowline.raft.testkit.checks.coverage;

import org.jspecify.annotations.NullMarked;
