package io.bowline.raft.storage.segmented;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.StorageFixture;
import java.nio.file.Path;
import java.util.SplittableRandom;

/// A child process that keeps a directory open until its standard input is closed.
final class DirectoryHolder {
  private DirectoryHolder() {}

  public static void main(String[] arguments) throws Exception {
    SegmentedStorage provider =
        new SegmentedStorage(
            new FileDisk(), Path.of(arguments[0]), StorageOptions.defaults(), Runnable::run);
    try (RaftStorage storage =
        provider.resume(
            StorageFixture.CLUSTER,
            StorageFixture.GROUP,
            StorageFixture.NODE,
            new SplittableRandom(7))) {
      System.out.println("open " + storage.identity().current());
      while (System.in.read() >= 0) {
        // Wait for the test to close the pipe.
      }
    }
  }
}
