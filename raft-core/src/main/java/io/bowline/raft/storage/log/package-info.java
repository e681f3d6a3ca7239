/**
 * A group's log on disk: segments of blocks of frames (docs/design/formats.md, durability F1 to
 * F6), how they are written, scanned and recovered, and read back. Uses {@code model}, {@code disk}
 * and the words of {@code storage}. One thread writes; reads may run beside it. Begin with {@code
 * LogDirectory}.
 */
@NullMarked
package io.bowline.raft.storage.log;

import org.jspecify.annotations.NullMarked;
