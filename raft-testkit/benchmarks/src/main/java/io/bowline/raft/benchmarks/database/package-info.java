/// The benchmark of a large state in RocksDB.
@NullMarked
package io.bowline.raft.benchmarks.database;

import org.jspecify.annotations.NullMarked;
