/// Judges the status that the nodes report. These classes do no I/O.
@NullMarked
package io.bowline.raft.cli.diagnosis;

import org.jspecify.annotations.NullMarked;
