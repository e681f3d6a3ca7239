package io.bowline.raft.testkit.shrink;

import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.picture.RunPicture;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/// Writes an HTML diagram of a failed run to `target/sim`, or to the directory set by
/// `-Dbowline.pictures`.
public final class Drawing {
  private Drawing() {}

  /// Replays the plan up to its failure and returns the path of the diagram.
  ///
  /// @param name the test name, which forms the file name together with the seed
  public static Path of(String name, RunPlan plan, Application<?, ?> application)
      throws IOException {
    Path file =
        Path.of(
            System.getProperty("bowline.pictures", "target/sim"),
            String.format(Locale.ROOT, "%s-%X.html", name, plan.seed()));
    RunPicture picture =
        new RunPicture(
            plan.nodes() == 0 ? RunPlan.MAX_NODES : plan.nodes(),
            plan.clients() == 0 ? RunPlan.MAX_CLIENTS : plan.clients());
    try {
      var _ = new SimulatedRun(plan, picture, application).run();
    } catch (RuntimeException | AssertionError _) {
      // The replayed run is expected to fail. Ignore the exception and draw the events that led up
      // to it.
    }
    picture.write(file, String.format(Locale.ROOT, "%s, seed 0x%X", name, plan.seed()));
    return file;
  }
}
