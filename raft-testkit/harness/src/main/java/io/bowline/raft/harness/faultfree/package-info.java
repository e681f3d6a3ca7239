/// The stricter checks that apply while no faults are injected. Start with `FaultFreeChecks`.
///
/// Internal to the testkit; may change in any release.
@NullMarked
package io.bowline.raft.harness.faultfree;

import org.jspecify.annotations.NullMarked;
