/// The simulated disk: cached and durable contents, I/O errors, and the effects of crashes and
/// power cuts. `SimulatedDisk` describes the fault model.
///
/// Internal to the testkit; may change in any release.
@NullMarked
package io.bowline.raft.testkit.disk;

import org.jspecify.annotations.NullMarked;
