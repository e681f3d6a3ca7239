package io.bowline.raft.storage.directory.archive;

import io.bowline.raft.model.EntryId;
import java.nio.file.Path;
import java.time.Instant;

/// A backup that ends with the entry `last`, and that was complete at `date`.
public record ArchivedBackup(
    Path file, EntryId last, Instant date, int featureLevel, int applicationLevel) {}
