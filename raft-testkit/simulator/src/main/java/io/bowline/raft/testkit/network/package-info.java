/// The simulated network: connections, node and client transports, and message loss, delay and
/// corruption. `SimulatedNetwork` describes the fault model.
///
/// Internal to the testkit; may change in any release.
@NullMarked
package io.bowline.raft.testkit.network;

import org.jspecify.annotations.NullMarked;
