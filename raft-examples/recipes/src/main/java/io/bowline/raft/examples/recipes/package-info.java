/// Example services on RocksDB, described in docs/cookbook. Each is one file with its commands, its
/// tables and a runnable demo. Start with `Bank`, the example of the README.
@NullMarked
package io.bowline.raft.examples.recipes;

import org.jspecify.annotations.NullMarked;
