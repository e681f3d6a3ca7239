/** What a caller's thread must bring along, and when one of ours wakes others. */
@NullMarked
package io.bowline.raft.threads;

import org.jspecify.annotations.NullMarked;
