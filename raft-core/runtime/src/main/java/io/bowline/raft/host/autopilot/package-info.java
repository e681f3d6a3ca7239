/// Keeps the members of each group in line with a list of hosts (docs/design/autopilot.md). Start
/// with [io.bowline.raft.host.autopilot.Autopilot].
@NullMarked
package io.bowline.raft.host.autopilot;

import org.jspecify.annotations.NullMarked;
