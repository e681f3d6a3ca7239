/// Turns the calls of `RaftNode` and the requests of remote clients into requests of the runtime,
/// and delivers their outcomes.
@NullMarked
package io.bowline.raft.host.request;

import org.jspecify.annotations.NullMarked;
