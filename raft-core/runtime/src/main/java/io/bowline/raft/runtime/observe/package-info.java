/// Owns the metrics, events and health state of a node.
@NullMarked
package io.bowline.raft.runtime.observe;

import org.jspecify.annotations.NullMarked;
