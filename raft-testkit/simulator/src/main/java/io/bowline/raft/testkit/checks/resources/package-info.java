/// Checks that bound a node's memory, timers and idle work.
///
/// Internal to the testkit; may change in any release.
@NullMarked
package io.bowline.raft.testkit.checks.resources;

import org.jspecify.annotations.NullMarked;
