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

  AdminOutcome by(Errand errand) throws InterruptedException {
    if (Files.exists(file)) {
      return Errand.refused("SINK_FAILED", file + " already exists: specify a new file");
    }
    try {
      Path directory = Objects.requireNonNull(file.getParent());
      Path part =
          Files.createTempFile(
              directory, file.getFileName() + ".", ".part"); // readable only by its owner
      try {
        AdminOutcome outcome = fill(errand, part);
        if (outcome.getKind() == AdminOutcome.Kind.DONE) {
          Files.move(part, file);
          new FileDisk().syncDirectory(directory);
        }
        return outcome.getKind() == AdminOutcome.Kind.UNKNOWN
            ? Errand.refused("CUT_SHORT", outcome.getMessage())
            : outcome;
      } finally {
        Files.deleteIfExists(part);
      }
    } catch (IOException e) {
      return Errand.refused("SINK_FAILED", e + ": specify a writable path");
    }
  }

  private AdminOutcome fill(Errand errand, Path part) throws IOException, InterruptedException {
    try (FileChannel out = FileChannel.open(part, StandardOpenOption.WRITE)) {
      AdminOutcome outcome =
          errand.run(
              group -> AdminRequest.newBuilder().setBackup(true),
              reply -> {
                try {
                  reply.getPart().writeTo(Channels.newOutputStream(out));
                } catch (IOException e) {
                  failure = e;
                  throw e;
                }
                errand.news(Table.bytes(out.position()) + " received");
              });
      if (failure != null) {
        throw failure;
      } else if (outcome.getKind() == AdminOutcome.Kind.DONE && outcome.getBytes() != out.size()) {
        return Errand.refused(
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
