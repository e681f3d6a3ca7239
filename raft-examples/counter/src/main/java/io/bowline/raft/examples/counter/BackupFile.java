package io.bowline.raft.examples.counter;

import io.bowline.raft.RaftAdmin;
import io.bowline.raft.model.BackupOutcome;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;

/** A backup as a file that is durable when it is told, or is not there. */
final class BackupFile {
  private BackupFile() {}

  /** What became of it, for an operator; it overwrites nothing. */
  static CompletableFuture<String> write(RaftAdmin admin, Path file) {
    try {
      FileChannel out =
          FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
      return admin
          .backup(Channels.newOutputStream(out))
          .thenApplyAsync(outcome -> end(outcome, out, file));
    } catch (IOException e) {
      return CompletableFuture.completedFuture(
          "refused: " + e + "; name a new file that can be written");
    }
  }

  private static String end(BackupOutcome outcome, FileChannel out, Path file) {
    try (out) {
      if (outcome instanceof BackupOutcome.Written written) {
        out.force(true);
        return "written: " + written.bytes() + " bytes, up to index " + written.index();
      }
      Files.delete(file);
      return "refused: " + outcome;
    } catch (IOException e) {
      return "refused: " + e + "; remove " + file;
    }
  }
}
