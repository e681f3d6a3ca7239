package io.bowline.raft.examples.counter;

import io.bowline.raft.RaftAdmin;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.BackupOutcome;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;

/// Writes a backup to a file. The file is fsynced on success and deleted if the backup fails.
final class BackupFileWriter {
  private BackupFileWriter() {}

  /// Writes to `file`, which must not exist. The future yields a message for the operator.
  static CompletableFuture<String> write(RaftAdmin admin, Path file) {
    try {
      FileChannel out =
          FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
      return admin
          .backup(Channels.newOutputStream(out))
          .thenApplyAsync(outcome -> finish(outcome, out, file));
    } catch (IOException e) {
      return CompletableFuture.completedFuture(
          "refused: " + e + "; choose a writable path that does not exist yet");
    }
  }

  private static String finish(BackupOutcome outcome, FileChannel out, Path file) {
    try (out) {
      if (outcome instanceof BackupOutcome.Written written) {
        out.force(true);
        // A new file survives a power cut only after its directory is fsynced too.
        new FileDisk().syncDirectory(file.toAbsolutePath().resolveSibling("."));
        return "written: " + written.bytes() + " bytes, up to index " + written.index();
      }
      Files.delete(file);
      return "refused: " + outcome;
    } catch (IOException e) {
      return "refused: " + e + "; remove " + file;
    }
  }
}
