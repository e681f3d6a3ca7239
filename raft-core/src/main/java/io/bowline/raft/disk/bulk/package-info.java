/** Writing large files without stalling other users of the disk. Not exported. */
@NullMarked
package io.bowline.raft.disk.bulk;

import org.jspecify.annotations.NullMarked;
