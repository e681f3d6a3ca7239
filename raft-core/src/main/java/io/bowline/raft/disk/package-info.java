/**
 * File system access: the {@code Disk} interface, its local implementation, and helpers for field
 * encoding, atomic file replacement and write failures. Depends only on {@code model}.
 */
@NullMarked
package io.bowline.raft.disk;

import org.jspecify.annotations.NullMarked;
