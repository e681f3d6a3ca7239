/** A single launcher for the operator commands and the testkit commands. */
@NullMarked
package io.bowline.raft.examples.tools;

import org.jspecify.annotations.NullMarked;
