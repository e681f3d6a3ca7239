package io.bowline.raft.compatibility;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;

/// Writes the data for [GoldenArchiveTest]. Run it with a release's classes; see
/// `golden/releases/README.md` in the test resources of `raft-core`.
final class GoldenArchiveWriter {
  private GoldenArchiveWriter() {}

  /// Takes the output directory as its only argument.
  public static void main(String[] args) throws Exception {
    Path output = Files.createDirectories(Path.of(args[0]));
    CliRunner cli = CliRunner.ofThisBuild(output);
    try (OrderNode node = new OrderNode(output.resolve("shop"))) {
      long session = node.openSession();
      Files.writeString(output.resolve("session.txt"), Long.toString(session));
      node.place(session, 1, Orders.VALID);
      node.place(session, 2, Orders.INVALID);
      node.book(Appointments.EARLY);

      String archive = "archive --group " + OrderNode.GROUP;
      Process archiver =
          cli.start(
              "admin archive " + archive + " --keep 36500d --plaintext --nodes " + node.address(),
              output.resolve("archiver.log"));
      try {
        // Wait for the backup, so that only the archived log holds the next commands.
        cli.repeatUntilSuccess("archive verify " + archive);
        node.place(session, 3, Orders.INVALID);
        node.place(session, 4, Orders.VALID);
        node.book(Appointments.LATE);
        Files.createDirectory(output.resolve("trial"));
        cli.repeatUntilSuccess(
            OrderNode.restoreCommand("trial") + " --until " + Instant.now().plusSeconds(2));
      } finally {
        archiver.destroyForcibly().waitFor();
      }
    }
  }
}
