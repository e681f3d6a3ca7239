package io.bowline.raft.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// A child process that holds a lock until its standard input is closed.
final class LockHolder {
  private LockHolder() {}

  public static void main(String[] arguments) throws Exception {
    try (Closeable lock = new FileDisk().lock(Path.of(arguments[0]), "node n7, group g7")) {
      Files.readAllBytes(Path.of(arguments[0])); // as a backup job would; drops a POSIX lock
      System.out.println("held " + lock);
      while (System.in.read() >= 0) {
        // Wait for the test to close the pipe.
      }
    } catch (IOException e) {
      System.out.println(e.getMessage());
    }
  }
}
