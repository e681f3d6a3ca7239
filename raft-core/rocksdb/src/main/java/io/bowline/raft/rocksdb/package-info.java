/// Replicated services on RocksDB. Start with [io.bowline.raft.rocksdb.RocksService], and see
/// docs/guide/state-machine.md.
@NullMarked
package io.bowline.raft.rocksdb;

import org.jspecify.annotations.NullMarked;
