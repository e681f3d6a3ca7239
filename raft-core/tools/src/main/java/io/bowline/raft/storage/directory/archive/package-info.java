/// Continuous backup: an [io.bowline.raft.storage.directory.archive.Archiver] stores a group's
/// backups and applied entries, and an [io.bowline.raft.storage.directory.archive.Archive] finds
/// those that restore a given moment. docs/design/formats.md describes the files.
@NullMarked
package io.bowline.raft.storage.directory.archive;

import org.jspecify.annotations.NullMarked;
