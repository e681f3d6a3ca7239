/// The files and checks that both storage layouts use: the directory lock, boot records, the
/// rebuild journal and the checks of metadata files.
@NullMarked
package io.bowline.raft.storage.common;

import org.jspecify.annotations.NullMarked;
