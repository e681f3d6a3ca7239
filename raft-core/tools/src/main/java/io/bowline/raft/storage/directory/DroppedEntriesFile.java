package io.bowline.raft.storage.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.ControlCharacters;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.storage.shared.offline.SharedLogEditor.EntrySource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Objects;
import java.util.Set;

/// Saves the entries that a recovery drops, as text for the operator. Each line has an entry's
/// `INDEX@TERM`, its type, its payload in Base64 without a session's header, and the name of a
/// typed command. The library's own commands have the type `BUILT_IN` and no name.
final class DroppedEntriesFile {
  private static final Set<String> BUILT_IN_NAMES =
      Set.of(Command.tick().type().name(), Command.builtIn(new byte[0]).type().name());

  private DroppedEntriesFile() {}

  /// Writes a new file, and returns when it is durable. Both indexes are included.
  static void write(Disk disk, Path path, long firstIndex, long lastIndex, EntrySource log)
      throws IOException {
    try (DiskFile file = disk.create(path)) {
      long offset = 0;
      for (long next = firstIndex; next <= lastIndex; ) {
        EntryBatch batch = log.read(next);
        if (batch.isEmpty()) {
          throw new StorageException(path + ": cannot read the entry at index " + next);
        }
        long last = Math.min(batch.lastIndex(), lastIndex);
        byte[] lines = format(batch.range(next, last)).getBytes(UTF_8);
        file.write(ByteBuffer.wrap(lines), offset);
        offset += lines.length;
        next = last + 1;
      }
      file.force();
    }
    disk.syncDirectory(Objects.requireNonNull(path.getParent()));
  }

  private static String format(EntryBatch batch) {
    StringBuilder lines = new StringBuilder();
    for (EntryBatch.Cursor entry = batch.cursor(); entry.next(); ) {
      ByteBuffer payload = entry.payload();
      if (entry.type() == EntryType.SESSION_COMMAND) {
        payload.position(SessionHeader.BYTES);
      }
      boolean isCommand =
          entry.type() == EntryType.COMMAND || entry.type() == EntryType.SESSION_COMMAND;
      String name = isCommand ? CommandType.nameOf(payload).orElse(null) : null;
      boolean isBuiltIn = name != null && BUILT_IN_NAMES.contains(name);
      lines.append(entry.index()).append('@').append(entry.term());
      lines.append(' ').append(isBuiltIn ? "BUILT_IN" : entry.type()).append(' ');
      lines.append(UTF_8.decode(Base64.getEncoder().encode(payload)));
      if (name != null && !isBuiltIn) {
        lines.append(' ').append(ControlCharacters.escape(name));
      }
      lines.append('\n');
    }
    return lines.toString();
  }
}
