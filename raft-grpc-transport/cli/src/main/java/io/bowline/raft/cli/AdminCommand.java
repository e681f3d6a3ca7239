package io.bowline.raft.cli;

import io.bowline.raft.examples.view.Follower;
import io.bowline.raft.examples.view.LiveView;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.grpc.proto.GroupView;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import me.tongfei.progressbar.ProgressBar;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/** An operator's work on nodes that run. */
@Command(
    name = "admin",
    mixinStandardHelpOptions = true,
    scope = ScopeType.INHERIT,
    synopsisSubcommandLabel = "COMMAND",
    description = "Looks at running nodes, and changes their groups.",
    footer = "Exit code: 0 done, 1 refused, 2 wrong usage, 3 it may be done, 4 nobody answers.")
final class AdminCommand extends ChangeCommands {
  @Command(description = "Prints what each node says of itself.")
  int status(@Mixin Watch watch) throws InterruptedException {
    return watch.each(remote, survey -> StatusTables.status(remote, survey));
  }

  @Command(description = "Prints the members as their leader sees them.")
  int members(@Mixin Watch watch) throws InterruptedException {
    return watch.each(remote, survey -> StatusTables.members(remote, survey));
  }

  @Command(description = "Prints what happens from now on, until Ctrl-C.")
  @SuppressWarnings("try") // the follower is only to be closed
  int events(@Mixin Watch watch) throws InterruptedException {
    try (GrpcAdmin admin = remote.connect()) {
      Survey first = remote.survey(admin);
      if (first.hosts().isEmpty()) {
        return remote.tell(Errand.silence(first));
      }
      try (Follower follower =
          new Follower(
              admin,
              remote.group,
              () -> remote.survey(admin),
              event ->
                  Terminal.println(
                      remote.isJson() ? LiveView.json(event) : StatusTables.event(event)))) {
        Thread.sleep(watch.span().toMillis());
      }
    }
    return Remote.DONE;
  }

  @Command(
      description = "Serves a page that shows all groups, to this machine alone, until Ctrl-C.")
  int view(
      @Option(
              names = "--port",
              paramLabel = "PORT",
              defaultValue = "7480",
              description = "Default: 7480; 0 is any.")
          int port,
      @Mixin Watch watch)
      throws InterruptedException {
    List<String> unused = remote.nodes();
    try (GrpcAdmin admin = remote.connect();
        LiveView view = new LiveView(admin, remote.group, () -> remote.survey(admin), port)) {
      new Facts().add("open", view.uri()).printLine(remote.isJson());
      Thread.sleep(watch.span().toMillis());
      return Remote.DONE;
    } catch (IOException e) {
      return remote.tell(Errand.refused("PORT_TAKEN", e.getMessage() + ": give another --port"));
    }
  }

  @Command(description = "Makes that voter the leader, or the one that is ready first.")
  int transfer(@Parameters(paramLabel = "ID", arity = "0..1", defaultValue = "") String id)
      throws InterruptedException {
    return remote.tell(ask(group -> AdminRequest.newBuilder().setTransfer(id)));
  }

  @Command(
      name = "hand-over",
      description = "Has the first of --nodes lead no group; for the hook before it is stopped.")
  int handOver() throws InterruptedException {
    remote.only = true;
    remote.nodes = remote.nodes().subList(0, 1);
    try (GrpcAdmin admin = remote.connect()) {
      Survey survey = remote.survey(admin);
      if (survey.hosts().isEmpty()) {
        return remote.tell(Errand.silence(survey));
      }
      int worst = Remote.DONE;
      for (GroupView led :
          survey.hosts().get(0).getGroupsList().stream().filter(GroupView::hasMayFail).toList()) {
        remote.group = led.getGroup();
        Errand errand = new Errand(remote, admin, Duration.ofSeconds(withinSeconds));
        worst =
            Math.max(
                worst,
                remote.tell(
                    errand.run(group -> AdminRequest.newBuilder().setTransfer(""), part -> {})));
      }
      String message = survey.hosts().get(0).getNode() + " leads no group";
      return worst == Remote.DONE
          ? remote.tell(
              AdminOutcome.newBuilder().setKind(AdminOutcome.Kind.DONE).setMessage(message).build())
          : worst;
    }
  }

  @Command(description = "Takes a snapshot now: on the leader, or with --only on that node.")
  int snapshot() throws InterruptedException {
    return remote.tell(ask(group -> AdminRequest.newBuilder().setSnapshot(true)));
  }

  @Command(
      description = "Writes a backup into a new file, which is whole and durable or not there.")
  int backup(@Parameters(paramLabel = "FILE") Path file) throws InterruptedException {
    try (GrpcAdmin admin = remote.connect()) {
      return remote.tell(
          new BackupDownload(file)
              .by(new Errand(remote, admin, Duration.ofSeconds(withinSeconds))));
    }
  }

  @Command(description = "Sends a backup to the first of --nodes, which founds --group anew of it.")
  int restore(@Parameters(paramLabel = "FILE") Path file, @Mixin NewGroup made) {
    String address = remote.nodes().get(0);
    if (remote.group.isEmpty()) {
      throw remote.misuse("name the new group by --group");
    }
    String twice = made.doneBefore(file, remote.group);
    if (twice != null) {
      return remote.tell(Errand.refused("NOT_RESTORED", twice));
    } else if (!Files.isReadable(file)) {
      throw remote.misuse(file + " cannot be read: name a backup");
    }
    try (GrpcAdmin admin = remote.connect()) {
      Survey there = Survey.only(admin, List.of(address), "", Duration.ofSeconds(5));
      AdminOutcome outcome =
          there.hosts().isEmpty() ? Errand.silence(there) : send(admin, address, made, file);
      if (outcome.getKind() == AdminOutcome.Kind.DONE) {
        made.note(file, remote.group, address, remote::progress);
      }
      return remote.tell(outcome);
    }
  }

  private AdminOutcome send(GrpcAdmin admin, String address, NewGroup made, Path file) {
    try (InputStream backup = ProgressBar.wrap(Files.newInputStream(file), "restore")) {
      return admin
          .restore(address, made.request(remote.group), Duration.ofSeconds(withinSeconds), backup)
          .getOutcome();
    } catch (IOException e) {
      return AdminOutcome.newBuilder()
          .setKind(AdminOutcome.Kind.UNKNOWN)
          .setMessage(
              e.getMessage() + ": look at that node's status; a large backup needs --within")
          .build();
    }
  }
}
