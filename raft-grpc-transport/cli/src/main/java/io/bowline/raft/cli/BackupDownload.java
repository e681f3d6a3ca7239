package io.bowline.raft.cli;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminRequest;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Downloads a backup to a temporary file, and renames the file once it is complete and fsynced. */
final class BackupDownload {
  private final Path file;
  private @Nullable IOException failure;

  BackupDownload(Path file) {
    this.file = file.toAbsolutePath();
  }

  AdminOutcome run(AdminRequestRunner runner) throws InterruptedException {
    if (Files.exists(file)) {
      return AdminRequestRunner.refused(
          "SINK_FAILED", file + " already exists: specify a new file");
    }
    try {
      Path directory = Objects.requireNonNull(file.getParent());
      Path tempFile =
          Files.createTempFile(
              // createTempFile makes the backup readable only by its owner.
              directory, file.getFileName() + ".", ".part");
      try {
        AdminOutcome outcome = downloadTo(runner, tempFile);
        if (outcome.getKind() == AdminOutcome.Kind.DONE) {
          Files.move(tempFile, file);
          new FileDisk().syncDirectory(directory);
        }
        return outcome.getKind() == AdminOutcome.Kind.UNKNOWN
            ? AdminRequestRunner.refused("CUT_SHORT", outcome.getMessage())
            : outcome;
      } finally {
        Files.deleteIfExists(tempFile);
      }
    } catch (IOException e) {
      return AdminRequestRunner.refused("SINK_FAILED", e + ": specify a writable path");
    }
  }

  private AdminOutcome downloadTo(AdminRequestRunner runner, Path tempFile)
      throws IOException, InterruptedException {
    try (FileChannel out = FileChannel.open(tempFile, StandardOpenOption.WRITE)) {
      AdminOutcome outcome =
          runner.run(
              group -> AdminRequest.newBuilder().setBackup(true),
              reply -> {
                try {
                  reply.getPart().writeTo(Channels.newOutputStream(out));
                } catch (IOException e) {
                  failure = e;
                  throw e;
                }
                runner.setProgress(Table.formatBytes(out.position()) + " received");
              });
      if (failure != null) {
        throw failure;
      } else if (outcome.getKind() == AdminOutcome.Kind.DONE && outcome.getBytes() != out.size()) {
        return AdminRequestRunner.refused(
            "CUT_SHORT",
            "received only "
                + out.size()
                + " of "
                + outcome.getBytes()
                + " bytes: retry the backup");
      }
      out.force(true);
      return outcome;
    }
  }
}
