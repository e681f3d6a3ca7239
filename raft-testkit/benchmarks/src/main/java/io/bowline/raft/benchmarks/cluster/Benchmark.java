package io.bowline.raft.benchmarks.cluster;

import io.bowline.raft.fixtures.ScratchDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// A benchmark command that works in a directory named after the command.
@Command(mixinStandardHelpOptions = true, showDefaultValues = true)
public abstract class Benchmark implements Callable<Integer> {
  @Option(
      names = "--directory",
      defaultValue = "target/${COMMAND-NAME}",
      description =
          "Directory for data, logs and results. Must be new, empty or from an earlier benchmark.")
  protected Path directory = Path.of("target", "bench");

  @Spec protected CommandSpec spec = CommandSpec.create();

  /// Runs the benchmark in its directory, which exists, and returns the exit code.
  protected abstract int run() throws Exception;

  @Override
  public final Integer call() throws Exception {
    claim(directory, spec.commandLine());
    return run();
  }

  /// Creates or marks the command's `--directory`, whose contents the command may then delete.
  ///
  /// @throws ParameterException if the directory holds files and no benchmark has used it
  public static void claim(Path directory, CommandLine command) throws IOException {
    boolean isDefault = !command.getParseResult().hasMatchedOption("--directory");
    if (!ScratchDirectory.claim(directory, "bench", isDefault)) {
      throw new ParameterException(
          command,
          "--directory "
              + directory
              + " was not created by a benchmark: choose a new or empty directory");
    }
  }
}
