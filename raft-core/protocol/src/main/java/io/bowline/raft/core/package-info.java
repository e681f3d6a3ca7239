/**
 * The Raft protocol as a deterministic state machine: inputs and time go in, effects come out.
 * Start with {@code RaftCore.step}, then read {@code Follower}, {@code Candidate} and {@code
 * Leader}.
 *
 * <p>This package depends only on {@code model}, {@code protocol} and their {@code internal}
 * packages, and has no I/O, threads, clock or logger. The Raft stage owns all its mutable objects,
 * which are not thread-safe. Times are in nanoseconds.
 *
 * <p>In comments, "§5.2" and "Figure 2" cite the Raft paper, and "thesis" cites Ongaro's
 * dissertation. "protocol 6", "identity 13" and "durability O4" cite the numbered rules in
 * docs/design.
 */
@NullMarked
package io.bowline.raft.core;

import org.jspecify.annotations.NullMarked;
