/// One host's part in `bowline disaster`: it reports a directory's files, and applies a plan to
/// them (docs/design/disaster.md). Logs are read and written through
/// [io.bowline.raft.storage.directory.disaster.host.LogStore]. Nothing here is thread-safe, and
/// calls block.
@NullMarked
package io.bowline.raft.storage.directory.disaster.host;

import org.jspecify.annotations.NullMarked;
