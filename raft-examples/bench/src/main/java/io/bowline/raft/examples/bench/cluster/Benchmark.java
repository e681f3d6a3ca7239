package io.bowline.raft.examples.bench.cluster;

import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** A benchmark command that works in a directory named after the command. */
@Command(mixinStandardHelpOptions = true, showDefaultValues = true)
public abstract class Benchmark implements Callable<Integer> {
  @Option(
      names = "--directory",
      defaultValue = "target/${COMMAND-NAME}",
      description = "Directory for data, logs and results.")
  protected Path directory = Path.of("target", "bench");
}
