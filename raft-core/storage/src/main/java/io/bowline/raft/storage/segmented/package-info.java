/// The built-in storage of one group, for a provider that wraps it.
@NullMarked
package io.bowline.raft.storage.segmented;

import org.jspecify.annotations.NullMarked;
