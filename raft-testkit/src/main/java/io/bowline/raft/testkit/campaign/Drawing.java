package io.bowline.raft.testkit.campaign;

import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.picture.RunPicture;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/**
 * The picture of a run that has failed, as a file: below {@code target/sim}, or {@code
 * -Dbowline.pictures}.
 */
public final class Drawing {
  private Drawing() {}

  /**
   * Runs it once more, and draws it as far as it comes.
   *
   * @param name of the test; with the seed that of the file
   */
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
      RunReport unused = new SimulatedRun(plan, picture, application).run();
    } catch (RuntimeException | AssertionError thrown) {
      // a run that throws is drawn as far as it came
    }
    picture.write(file, String.format(Locale.ROOT, "%s, seed 0x%X", name, plan.seed()));
    return file;
  }
}
