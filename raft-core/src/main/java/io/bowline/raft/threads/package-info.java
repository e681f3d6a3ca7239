/** What a caller's thread must bring along. */
@NullMarked
package io.bowline.raft.threads;

import org.jspecify.annotations.NullMarked;
