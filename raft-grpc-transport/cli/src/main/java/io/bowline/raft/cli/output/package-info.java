/// Prints tables, progress and help, and parses sizes and durations.
@NullMarked
package io.bowline.raft.cli.output;

import org.jspecify.annotations.NullMarked;
