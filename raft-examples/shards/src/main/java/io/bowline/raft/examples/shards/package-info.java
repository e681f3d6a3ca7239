/** A key-value service over many groups (docs/cookbook/sharding.md). */
@NullMarked
package io.bowline.raft.examples.shards;

import org.jspecify.annotations.NullMarked;
