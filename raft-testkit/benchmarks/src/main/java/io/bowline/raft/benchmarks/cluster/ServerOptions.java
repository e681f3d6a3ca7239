package io.bowline.raft.benchmarks.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/// The `--jvm` option of the benchmarks whose servers need no special JVM flags.
public final class ServerOptions {
  @Option(
      names = "--jvm",
      split = " ",
      defaultValue = "-Xmx1g",
      description = "JVM flags for the servers.")
  private List<String> jvm = List.of();

  /// Starts a cluster whose servers get the user's JVM flags, followed by `extraFlags`.
  public BenchCluster start(Path directory, int size, String... extraFlags) throws IOException {
    return new BenchCluster(
        directory, size, Stream.concat(jvm.stream(), Stream.of(extraFlags)).toList());
  }
}
