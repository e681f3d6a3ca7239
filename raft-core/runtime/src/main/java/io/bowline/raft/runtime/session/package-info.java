/// Owns the replicated client sessions that deduplicate retried commands.
@NullMarked
package io.bowline.raft.runtime.session;

import org.jspecify.annotations.NullMarked;
