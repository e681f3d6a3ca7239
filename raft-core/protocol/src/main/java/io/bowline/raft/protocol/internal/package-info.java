/// The index of terms that the core and the logs share.
@NullMarked
package io.bowline.raft.protocol.internal;

import org.jspecify.annotations.NullMarked;
