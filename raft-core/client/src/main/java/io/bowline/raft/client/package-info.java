/// The remote client: leader discovery, retries, deadlines and sessions. Start with `RaftClient`,
/// which is thread-safe. Depends on `model`, `protocol` and internal helpers, but on no code of the
/// node.
@NullMarked
package io.bowline.raft.client;

import org.jspecify.annotations.NullMarked;
