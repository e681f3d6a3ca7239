/// Replaces the replicas that a host has lost to corruption or with its disk
/// (docs/design/identity.md).
@NullMarked
package io.bowline.raft.host.rebuild;

import org.jspecify.annotations.NullMarked;
