package io.bowline.raft;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/// A base class that gives each test a three-node group with a stable leader, in which every node
/// has applied one command.
abstract class ThreeHostsTestBase {
  ThreeNodeFixture hosts;

  @BeforeEach
  void open(@TempDir Path directory) throws RaftException {
    hosts = ThreeNodeFixture.withStableLeader(directory);
    hosts.commit("first");
    hosts.assertConverged();
  }

  @AfterEach
  void close() {
    hosts.close();
  }

  static <T> T awaitResult(CompletableFuture<T> call) {
    return call.orTimeout(60, SECONDS).join();
  }
}
