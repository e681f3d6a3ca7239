/// The storage interfaces and their durability guarantees (docs/design/durability.md). The
/// subpackages implement them on files. One thread writes; reads may be concurrent. Start with
/// `RaftStorage`.
@NullMarked
package io.bowline.raft.storage;

import org.jspecify.annotations.NullMarked;
