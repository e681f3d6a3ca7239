package io.bowline.raft.systemtests;

import static io.bowline.raft.systemtests.ChaosMonitor.unless;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Makes a process's reads of an immutable file fail with `EIO`, in Java and native code alike.
/// Like a bad sector, the fault lasts until the process deletes or replaces the file.
final class UnreadableFile {
  private final Path file;
  private final Path trace;
  private final ChaosMonitor monitor;
  private final Thread watcher;

  UnreadableFile(long pid, Path file, Path trace, ChaosMonitor monitor) throws IOException {
    this.file = file;
    this.trace = trace;
    this.monitor = monitor;
    long modified = file.toFile().lastModified();
    Strace tracer =
        new Strace(
            pid,
            trace,
            "--trace-path=" + file.toFile().getCanonicalPath(),
            "--trace=read,pread64",
            "--inject=read,pread64:error=EIO");
    // The fault must end promptly, because a new database reuses the names of the old one's files.
    watcher =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              try {
                while (modified != 0 && file.toFile().lastModified() == modified) {
                  Thread.sleep(20);
                }
                tracer.detach();
              } catch (IOException | InterruptedException | AssertionError e) {
                monitor.fail(e);
              }
            });
  }

  /// Waits until the file is gone, and returns how many reads of it have failed.
  long awaitReplacement() throws IOException, InterruptedException {
    monitor.await(
        "the replacement of " + file, () -> unless(!watcher.isAlive(), "it is unreadable"));
    return Files.readAllLines(trace).stream().filter(line -> line.contains("INJECTED")).count();
  }
}
