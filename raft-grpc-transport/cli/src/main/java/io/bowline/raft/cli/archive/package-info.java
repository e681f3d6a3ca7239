/// Runs the archiver against a cluster. These classes are not a stable interface.
@NullMarked
package io.bowline.raft.cli.archive;

import org.jspecify.annotations.NullMarked;
