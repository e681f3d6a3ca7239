/// Describes the files of a data directory without changing them, for the CLI's offline commands.
@NullMarked
package io.bowline.raft.storage.directory.inspect;

import org.jspecify.annotations.NullMarked;
