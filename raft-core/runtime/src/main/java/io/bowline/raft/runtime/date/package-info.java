/// Derives a group's calendar date from its voters' wall clocks (protocol.md rule 46).
@NullMarked
package io.bowline.raft.runtime.date;

import org.jspecify.annotations.NullMarked;
