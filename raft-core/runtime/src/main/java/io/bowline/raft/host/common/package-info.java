/// The types that all host services use: the messages between hosts, the view of the open groups,
/// and `HostException`.
@NullMarked
package io.bowline.raft.host.common;

import org.jspecify.annotations.NullMarked;
