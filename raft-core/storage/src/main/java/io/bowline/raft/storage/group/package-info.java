/// The storage of a running node in a group's own directory (durability.md rules F0, F5, F7). Start
/// with `GroupStorageProvider`.
@NullMarked
package io.bowline.raft.storage.group;

import org.jspecify.annotations.NullMarked;
