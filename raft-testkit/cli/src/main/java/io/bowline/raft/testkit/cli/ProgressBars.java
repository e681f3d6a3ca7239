package io.bowline.raft.testkit.cli;

import io.bowline.raft.logging.ProgressLines;
import me.tongfei.progressbar.DelegatingProgressBarConsumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import picocli.CommandLine;

/** Creates the progress bars of the testkit commands. */
public final class ProgressBars {
  private ProgressBars() {}

  /** Creates a bar on standard error. Without a terminal, it prints a few plain lines. */
  public static ProgressBar bar(String name, long total, String unit) {
    ProgressBarBuilder builder =
        new ProgressBarBuilder()
            .setTaskName(name)
            .setInitialMax(total)
            .setUpdateIntervalMillis(250)
            .setMaxRenderedLength(120)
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
    return builder.setUnit(unit, 1).build();
  }
}
