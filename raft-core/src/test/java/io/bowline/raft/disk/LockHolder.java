package io.bowline.raft.disk;

import java.io.Closeable;
import java.nio.file.Path;

/** A child process that holds a lock until its standard input is closed. */
final class LockHolder {
  private LockHolder() {}

  public static void main(String[] arguments) throws Exception {
    try (Closeable lock = new FileDisk().lock(Path.of(arguments[0]), "node n7, group g7")) {
      System.out.println("held " + lock);
      while (System.in.read() >= 0) {
        // Wait for the test to close the pipe.
      }
    }
  }
}
