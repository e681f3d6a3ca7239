/**
 * The remote client: leader discovery, retries, deadlines and sessions. Start with {@code
 * RaftClient}, which is thread-safe. Depends on {@code model}, {@code protocol} and internal
 * helpers, but on no code of the node.
 */
@NullMarked
package io.bowline.raft.client;

import org.jspecify.annotations.NullMarked;
