package io.bowline.raft.cli;

import com.google.gson.GsonBuilder;
import io.bowline.raft.grpc.Survey;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * The {@code doctor} command, which checks the running nodes and prints each problem with its
 * remedy.
 */
@Command(
    name = "doctor",
    mixinStandardHelpOptions = true,
    description = "Checks all members and reports problems.",
    footer = "Exit code: 0 no problems, 1 problems found, 2 wrong usage, 4 no node responded.")
final class DoctorCommand implements Callable<Integer> {
  @Mixin ConnectionOptions remote = new ConnectionOptions();
  @Mixin WatchOption watch = new WatchOption();

  @Override
  public Integer call() throws InterruptedException {
    return watch.run(remote, this::print);
  }

  private int print(Survey survey) {
    if (survey.hosts().isEmpty()) {
      return remote.printOutcome(AdminRequestRunner.noResponse(survey));
    }
    List<String> findings = ClusterDiagnosis.of(survey);
    if (remote.isJson()) {
      EscapingPrinter.println(
          new GsonBuilder().disableHtmlEscaping().create().toJson(Map.of("findings", findings)));
    } else {
      findings.forEach(finding -> EscapingPrinter.println("- " + finding));
      EscapingPrinter.println(
          "nodes that answer: "
              + survey.hosts().size()
              + ", groups: "
              + survey.groups().size()
              + ", findings: "
              + (findings.isEmpty() ? "none" : findings.size()));
    }
    return findings.isEmpty() ? ConnectionOptions.DONE : ConnectionOptions.REFUSED;
  }
}
