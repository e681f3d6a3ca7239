package io.bowline.raft.examples.lab;

import io.bowline.raft.logging.ProgressLines;
import me.tongfei.progressbar.DelegatingProgressBarConsumer;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import picocli.CommandLine;

/** Shows progress on standard error: as a bar in a terminal, and otherwise as a few plain lines. */
public final class ProgressBars {
  private ProgressBars() {}

  /** Returns a builder for a task that has {@code total} steps. */
  public static ProgressBarBuilder builder(String name, long total) {
    ProgressBarBuilder builder =
        new ProgressBarBuilder()
            .setTaskName(name)
            .setInitialMax(total)
            .setUpdateIntervalMillis(250)
            .setMaxRenderedLength(100)
            .setStyle(ProgressBarStyle.ASCII);
    if (!CommandLine.Help.Ansi.AUTO.enabled()) {
      ProgressLines lines = new ProgressLines(System.err::println);
      builder.setConsumer(new DelegatingProgressBarConsumer(rendered -> {}, 0));
      builder.setRenderer(
          (state, width) -> {
            lines.update(name, state.getNormalizedProgress(), state.getExtraMessage());
            return "";
          });
    }
    return builder;
  }
}
