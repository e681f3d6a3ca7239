package io.bowline.raft.examples.bench;

import io.bowline.raft.examples.bench.cluster.BenchCluster;
import io.bowline.raft.examples.bench.load.ClosedLoop;
import io.bowline.raft.examples.bench.measure.Cell;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures a cluster on demand, to compare two commits. {@code compare.sh} alternates between two
 * of these processes, so that drift in the machine's speed affects both equally.
 *
 * <p>{@code InTurn DIRECTORY} reads lines such as {@code WRITE 32 64 2.5} (operation, payload
 * bytes, outstanding calls, seconds) and prints operations per second for each. Without a directory
 * it prints its class path.
 *
 * <p>The script runs each commit's own version of this class, so these lines must keep their
 * format. It compiles this file into a commit that has none, so the classes and members that it
 * uses must keep their names.
 */
final class InTurn {
  private static final int NODES = 3;
  private static final double LEAD_IN_SECONDS = 0.4;
  private static final double DRAIN_SECONDS = 15;

  private InTurn() {}

  public static void main(String[] args) throws IOException {
    if (args.length == 0 || args[0].isEmpty()) {
      System.out.println(System.getProperty("java.class.path"));
      return;
    }
    BufferedReader commands =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    try (BenchCluster cluster = new BenchCluster(Path.of(args[0]), NODES, List.of("-Xmx1g"))) {
      System.out.println("ready");
      for (String line = commands.readLine(); line != null; line = commands.readLine()) {
        String[] words = line.split(" ", -1);
        Cell cell =
            new Cell(
                Cell.Op.valueOf(words[0]), Integer.parseInt(words[1]), Integer.parseInt(words[2]));
        System.out.println(measure(cluster, cell, Double.parseDouble(words[3])));
      }
    }
    // Exit explicitly, because the client's threads would otherwise keep the JVM alive.
    System.exit(0);
  }

  /** Runs the workload for the given time and returns its operations per second. */
  private static double measure(BenchCluster cluster, Cell cell, double seconds)
      throws IOException {
    ClosedLoop loop = new ClosedLoop(cluster.client, cell.op(), cell.payloadBytes());
    loop.start(cell.outstanding());
    sleepSeconds(LEAD_IN_SECONDS);
    long before = loop.committed.sum();
    long begin = System.nanoTime();
    sleepSeconds(seconds);
    double rate = (loop.committed.sum() - before) * 1e9 / (System.nanoTime() - begin);
    if (!loop.drain(DRAIN_SECONDS)) {
      throw new IOException(
          "some client calls of workload " + cell + " never completed: check the servers' logs");
    }
    return rate;
  }

  private static void sleepSeconds(double seconds) {
    long end = System.nanoTime() + (long) (seconds * 1e9);
    for (long left = end - System.nanoTime(); left > 0; left = end - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
  }
}
