/** The names of the overload limits that the client and the node share. */
@NullMarked
package io.bowline.raft.overload;

import org.jspecify.annotations.NullMarked;
