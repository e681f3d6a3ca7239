/// Fault injection on real TCP connections, for the conformance kits and Bowline's own tests.
///
/// Internal to the testkit; may change in any release.
@NullMarked
package io.bowline.raft.testkit.tcp;

import org.jspecify.annotations.NullMarked;
