/// Inspects, edits and salvages the shared log of a stopped host.
@NullMarked
package io.bowline.raft.storage.shared.offline;

import org.jspecify.annotations.NullMarked;
