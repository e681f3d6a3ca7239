/// Checks that judge the nodes by their network messages alone. Start with `MessageSafetyChecks`.
///
/// Internal to the testkit; may change in any release.
@NullMarked
package io.bowline.raft.testkit.checks.messages;

import org.jspecify.annotations.NullMarked;
