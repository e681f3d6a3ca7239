/// Owns the threads and timers that run the stages, and guards calls into user code.
@NullMarked
package io.bowline.raft.runtime.exec;

import org.jspecify.annotations.NullMarked;
