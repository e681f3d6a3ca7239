/// An example key-value service whose keys are sharded over many Raft groups
/// (docs/cookbook/sharding.md).
@NullMarked
package io.bowline.raft.examples.shards;

import org.jspecify.annotations.NullMarked;
