package io.bowline.raft.cli.output;

import io.bowline.raft.logging.ProgressLines;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import me.tongfei.progressbar.DelegatingProgressBarConsumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import picocli.CommandLine;

/// Shows progress on standard error: as a bar in a terminal, and otherwise as a few plain lines.
public final class ProgressBars {
  private ProgressBars() {}

  /// Returns a builder for a task that has `total` steps.
  public static ProgressBarBuilder builder(String name, long total) {
    ProgressBarBuilder builder =
        new ProgressBarBuilder()
            .setTaskName(name)
            .setInitialMax(total)
            .setUpdateIntervalMillis(250)
            .setMaxRenderedLength(80)
            .setStyle(ProgressBarStyle.ASCII);
    if (!CommandLine.Help.Ansi.AUTO.enabled()) {
      ProgressLines lines = new ProgressLines(System.err::println);
      builder.setConsumer(new DelegatingProgressBarConsumer(_ -> {}, 0));
      builder.setRenderer((state, _) -> {
        lines.update(name, state.getNormalizedProgress(), state.getExtraMessage());
        return "";
      });
    }
    return builder;
  }

  /// Opens a file, and shows how much of it has been read.
  public static InputStream read(String name, Path file) throws IOException {
    ProgressBarBuilder builder = builder(name, Files.size(file)).setUnit(" KiB", 1024);
    return ProgressBar.wrap(Files.newInputStream(file), builder);
  }
}
