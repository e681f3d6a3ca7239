/// File system access: the [Disk] interface, its local implementation, and the exceptions of
/// storage. Depends only on Bowline's logging.
@NullMarked
package io.bowline.raft.disk;

import org.jspecify.annotations.NullMarked;
