/// The operator's command-line tool. `admin` and `doctor` connect to running nodes; the other
/// commands work on the data directory of a stopped node. The commands and flags are a stable
/// interface, but the classes are not.
@NullMarked
package io.bowline.raft.cli;

import org.jspecify.annotations.NullMarked;
