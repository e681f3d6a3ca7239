/// The commands that work on archives, backups and the data directories of stopped nodes.
@NullMarked
package io.bowline.raft.cli.offline;

import org.jspecify.annotations.NullMarked;
