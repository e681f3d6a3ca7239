/// The messages that a transport carries, and the entries that a storage keeps. An application
/// needs these types only to write a plug-in. Start with `Message` or `EntryBatch`.
@NullMarked
package io.bowline.raft.protocol;

import org.jspecify.annotations.NullMarked;
