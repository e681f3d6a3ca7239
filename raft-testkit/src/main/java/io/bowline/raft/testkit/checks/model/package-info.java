/** Owns the reference state that checkers compare the nodes with. Uses no checker. */
@NullMarked
package io.bowline.raft.testkit.checks.model;

import org.jspecify.annotations.NullMarked;
