package io.bowline.raft.cli.remote;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// The `status` command, a shortcut for `admin status`.
@Command(
    name = "status",
    mixinStandardHelpOptions = true,
    description = "Prints the status of each node.",
    footer = "Exit code: 0 a node responded, 2 wrong usage, 4 no node responded.")
public final class StatusCommand implements Callable<Integer> {
  @Mixin WatchOption watch = new WatchOption();
  @Mixin ConnectionOptions remote = new ConnectionOptions();

  @Override
  public Integer call() throws InterruptedException {
    return watch.run(remote, survey -> StatusTables.status(remote, survey));
  }
}
