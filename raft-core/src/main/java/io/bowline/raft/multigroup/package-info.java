/** The messages that hosts exchange outside of any group, and their encoding. */
@NullMarked
package io.bowline.raft.multigroup;

import org.jspecify.annotations.NullMarked;
