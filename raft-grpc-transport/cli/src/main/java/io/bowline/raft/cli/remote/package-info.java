/// The commands that connect to running nodes, and their connection options.
@NullMarked
package io.bowline.raft.cli.remote;

import org.jspecify.annotations.NullMarked;
