/// The files, blocks and records of the shared log (docs/design/formats.md).
@NullMarked
package io.bowline.raft.storage.shared.format;

import org.jspecify.annotations.NullMarked;
