/// Stores sorted keys and values as bytes, on RocksDB or on the heap. It knows nothing of tables or
/// commands. Start with `Engine`.
@NullMarked
package io.bowline.raft.rocksdb.engine;

import org.jspecify.annotations.NullMarked;
