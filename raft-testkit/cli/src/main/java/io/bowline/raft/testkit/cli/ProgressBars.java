package io.bowline.raft.testkit.cli;

import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;

/** Creates the progress bars of the testkit commands. */
final class ProgressBars {
  private ProgressBars() {}

  /** Creates a bar on standard error, so that standard output contains only results. */
  static ProgressBar bar(String name, long total, String unit) {
    return new ProgressBarBuilder()
        .setTaskName(name)
        .setInitialMax(total)
        .setUnit(unit, 1)
        .setUpdateIntervalMillis(500)
        .setMaxRenderedLength(120)
        .setStyle(ProgressBarStyle.ASCII)
        .build();
  }
}
