/// The Raft protocol as a deterministic state machine: inputs and time go in, effects come out.
/// Start with `RaftCore.step`, then read `Follower`, `Candidate` and `Leader`.
///
/// This package depends only on `model`, `protocol` and their `internal` packages, and has no I/O,
/// threads, clock or logger. The Raft stage owns all its mutable objects, which are not
/// thread-safe. Times are in nanoseconds.
///
/// In comments, "§5.2" and "Figure 2" cite the Raft paper, and "thesis" cites Ongaro's
/// dissertation. "protocol 6", "identity 13" and "durability O4" cite the numbered rules in
/// docs/design.
@NullMarked
package io.bowline.raft.core;

import org.jspecify.annotations.NullMarked;
