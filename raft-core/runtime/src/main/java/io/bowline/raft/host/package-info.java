/// The machinery below `RaftHost` and `HostDirectory`: message routing, coalesced heartbeats,
/// draining, and opening, creating and destroying replicas (docs/design/architecture.md). Start
/// with `MultiGroupServices`.
@NullMarked
package io.bowline.raft.host;

import org.jspecify.annotations.NullMarked;
