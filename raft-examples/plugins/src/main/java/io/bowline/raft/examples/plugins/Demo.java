package io.bowline.raft.examples.plugins;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

/// Counts on three processes, kills the leader meanwhile, and checks the total.
public final class Demo {
  private static final int INCREMENTS = 1_000;

  private Demo() {}

  /// Runs the demo in a new directory under `target`, and throws if the total is wrong.
  public static void main(String[] args) throws IOException, InterruptedException {
    Path target = Files.createDirectories(Path.of("target").toAbsolutePath());
    run(Files.createTempDirectory(target, "demo-"), System.out);
  }

  static void run(Path directory, PrintStream out) throws IOException, InterruptedException {
    out.println("Starting three nodes in " + directory);
    try (CounterCluster cluster = new CounterCluster(directory)) {
      out.println(cluster.leader().id() + " is the leader.");
      cluster.increment(INCREMENTS).join();
      out.println("Counted to " + INCREMENTS + ".");

      NodeProcess leader = cluster.leader();
      CompletableFuture<?> pending = cluster.increment(INCREMENTS);
      cluster.kill(leader);
      out.println("Killed " + leader.id() + " after submitting " + INCREMENTS + " more.");
      pending.join();
      out.println(cluster.leader().id() + " is the leader.");

      long total = cluster.client.queryAndWait(0L).orElseThrow();
      if (total != 2 * INCREMENTS) {
        throw new IllegalStateException("the total is " + total + ", not " + 2 * INCREMENTS);
      }
      out.println("The total is " + total + ": every increment counted once.");
    }
  }
}
