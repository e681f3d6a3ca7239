/// Records the calls to a replicated service and checks their outcomes. Start with
/// `CheckedCallHistory`.
///
/// Internal to the testkit; may change in any release.
@NullMarked
package io.bowline.raft.testkit.checks.calls;

import org.jspecify.annotations.NullMarked;
