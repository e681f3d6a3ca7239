package io.bowline.raft.cli.remote;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import io.bowline.raft.cli.diagnosis.GroupChurnTracker;
import io.bowline.raft.cli.diagnosis.StopCheck;
import io.bowline.raft.cli.output.EscapingPrinter;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The arguments of `admin can-stop`, and the loop that runs its [StopCheck].
final class CanStopCommand {
  @Parameters(paramLabel = "ID", description = "Node ID of the host.")
  String node = "";

  @Option(names = "--wait", description = "Check every second, until --within has passed.")
  boolean waits;

  @Option(
      names = "--retire",
      description = "Also require that the host does not vote, and stores only the root group.")
  boolean retires;

  @Option(
      names = "--ignore",
      split = ",",
      paramLabel = "GROUP",
      description = "Do not check this group, for example because it is down already.")
  Set<String> ignored = new TreeSet<>();

  private final GroupChurnTracker churn = new GroupChurnTracker();

  int run(ConnectionOptions remote, Duration timeout) throws InterruptedException {
    if (!remote.group.isEmpty()) {
      throw remote.usageError(
          "--group " + remote.group + ": omit it, because stopping a host affects all its groups");
    }
    long begin = System.nanoTime();
    String lastProgress = "";
    try (GrpcAdmin admin = remote.connect()) {
      while (true) {
        Survey survey = remote.survey(admin);
        List<String> blockers = blockers(survey);
        if (blockers.isEmpty()
            || !waits
            || Duration.ofNanos(System.nanoTime() - begin).compareTo(timeout) >= 0) {
          return survey.hosts().isEmpty()
              ? remote.printOutcome(AdminRequestRunner.noResponse(survey))
              : print(remote, blockers);
        }
        String progress = "waiting (blockers: " + blockers.size() + "): " + blockers.getFirst();
        if (!progress.equals(lastProgress)) {
          remote.printProgress(progress);
          lastProgress = progress;
        }
        Thread.sleep(1_000);
      }
    }
  }

  @SuppressWarnings("MixedMutabilityReturnType") // callers only read the list
  private List<String> blockers(Survey survey) {
    if (survey.hosts().isEmpty()) {
      return List.of("no node answers");
    }
    Set<String> skipped = new TreeSet<>(ignored);
    skipped.addAll(churn.update(survey));
    List<String> blockers = new ArrayList<>(new StopCheck(survey, node, skipped).blockers());
    if (retires) {
      blockers.addAll(new StopCheck(survey, node, ignored).remainders());
    }
    return blockers;
  }

  private int print(ConnectionOptions remote, List<String> blockers) {
    if (remote.isJson()) {
      JsonObject json = new JsonObject();
      json.addProperty("node", node);
      json.addProperty("canStop", blockers.isEmpty());
      json.add("blockers", new Gson().toJsonTree(blockers));
      EscapingPrinter.println(json);
    } else {
      blockers.forEach(blocker -> EscapingPrinter.println("- " + blocker));
      EscapingPrinter.println(node + (blockers.isEmpty() ? " can stop" : " must not stop yet"));
    }
    return blockers.isEmpty() ? ConnectionOptions.DONE : ConnectionOptions.REFUSED;
  }
}
