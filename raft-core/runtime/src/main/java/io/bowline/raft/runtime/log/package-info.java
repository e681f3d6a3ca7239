/// Owns the log stage, which writes entries, term and vote, and the cache of recent entries.
@NullMarked
package io.bowline.raft.runtime.log;

import org.jspecify.annotations.NullMarked;
