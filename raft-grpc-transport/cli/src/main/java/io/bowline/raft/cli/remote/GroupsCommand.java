package io.bowline.raft.cli.remote;

import com.google.gson.Gson;
import io.bowline.raft.cli.diagnosis.GroupSummary;
import io.bowline.raft.cli.output.EscapingPrinter;
import io.bowline.raft.cli.output.Table;
import io.bowline.raft.grpc.Survey;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// The `groups` command, which prints one row for each group that any host stores.
@Command(
    name = "groups",
    mixinStandardHelpOptions = true,
    description = "Prints the state of each group, including those that no host has open.",
    footer = "Exit code: 0 a node responded, 2 wrong usage, 4 no node responded.")
public final class GroupsCommand implements Callable<Integer> {
  @Mixin WatchOption watch = new WatchOption();
  @Mixin ConnectionOptions remote = new ConnectionOptions();

  @Override
  public Integer call() throws InterruptedException {
    return watch.run(remote, this::print);
  }

  private int print(Survey survey) {
    if (survey.hosts().isEmpty()) {
      return remote.printOutcome(AdminRequestRunner.noResponse(survey));
    } else if (remote.isJson()) {
      Gson gson = new Gson();
      GroupSummary.rows(survey).forEach(row -> EscapingPrinter.println(gson.toJson(row)));
    } else {
      Table table = new Table("GROUP STATE LEADER SERVING VOTERS CLOSED BOOTSTRAP-ID");
      for (GroupSummary row : GroupSummary.rows(survey)) {
        table.add(
            row.group(),
            row.state(),
            row.leader(),
            row.voters().isEmpty() ? "" : row.serving().size() + "/" + row.voters().size(),
            String.join(",", row.voters()),
            String.join(",", row.closed()),
            row.bootstrapId());
      }
      table.print();
    }
    survey.answers().stream()
        .filter(answer -> answer.host() == null)
        .forEach(one -> remote.printProgress(one.address() + " does not answer: " + one.failure()));
    return ConnectionOptions.DONE;
  }
}
