/// The messages and limits of watches, which the client and the node share.
@NullMarked
package io.bowline.raft.watch;

import org.jspecify.annotations.NullMarked;
