/// A storage that keeps the Raft log in SQLite and its snapshots in files. Start with
/// [io.bowline.raft.examples.plugins.sqlite.SqliteStorageProvider].
@NullMarked
package io.bowline.raft.examples.plugins.sqlite;

import org.jspecify.annotations.NullMarked;
