package io.bowline.raft.cli.remote;

/// Prints the progress of threads that may outlive their work. After [#stop] it drops their lines,
/// which would follow the outcome and blame a node for a cancelled call. Thread-safe.
final class BackgroundProgress {
  private final ConnectionOptions remote;
  private boolean isStopped;

  BackgroundProgress(ConnectionOptions remote) {
    this.remote = remote;
  }

  synchronized void print(String line) {
    if (!isStopped) {
      remote.printProgress(line);
    }
  }

  synchronized void stop() {
    isStopped = true;
  }
}
