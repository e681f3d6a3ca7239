/// Checks a leader's decisions: stepping down, transferring leadership and changing the membership.
///
/// Internal to the testkit; may change in any release.
@NullMarked
package io.bowline.raft.testkit.checks.leader;

import org.jspecify.annotations.NullMarked;
