package io.bowline.raft.cli.remote;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// The `members` command, a shortcut for `admin members`.
@Command(
    name = "members",
    mixinStandardHelpOptions = true,
    description = "Prints the members as their leader sees them.",
    footer = "Exit code: 0 a node responded, 2 wrong usage, 4 no node responded.")
public final class MembersCommand implements Callable<Integer> {
  @Mixin WatchOption watch = new WatchOption();
  @Mixin ConnectionOptions remote = new ConnectionOptions();

  @Override
  public Integer call() throws InterruptedException {
    return watch.run(remote, survey -> StatusTables.members(remote, survey));
  }
}
