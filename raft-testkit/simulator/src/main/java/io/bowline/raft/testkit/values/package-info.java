/// Compares and prints a user's commands, replies and states.
///
/// Internal to the testkit; may change in any release.
@NullMarked
package io.bowline.raft.testkit.values;

import org.jspecify.annotations.NullMarked;
