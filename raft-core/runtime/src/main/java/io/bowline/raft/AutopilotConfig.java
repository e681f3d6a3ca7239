package io.bowline.raft;

import io.bowline.raft.host.autopilot.AutopilotSettings;
import io.bowline.raft.host.config.PropertiesFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;

/// The settings of autopilot, which adds, replaces and retires members so that every host can start
/// with the same configuration, every time. See docs/operations/autopilot.md.
///
/// ```java
/// RaftHost host = builder.autopilot(AutopilotConfig.watching(Path.of("hosts"))).open();
/// RaftNode<Command, Reply> node = host.group(id, Visits.SERVICE).directory(data).open();
/// ```
///
/// The list of hosts has 3 to 56 entries of the form `ID=HOST:PORT`, separated by commas or line
/// breaks. An entry may end with `zone=NAME`, and `#` starts a comment. Listed hosts vote, and any
/// other host of the cluster becomes a learner.
///
/// Immutable. [RaftHost.Builder#open] validates the settings.
public final class AutopilotConfig {
  final AutopilotSettings settings;

  private AutopilotConfig(AutopilotSettings settings) {
    this.settings = settings;
  }

  /// Uses a fixed list of hosts. To change the list, restart each host with the new one.
  ///
  /// @param hosts for example `n1=host1:7101, n2=host2:7101, n3=host3:7101`
  /// @return settings with defaults for everything else
  public static AutopilotConfig of(String hosts) {
    Objects.requireNonNull(hosts, "hosts");
    return polling(() -> hosts);
  }

  /// Reads the list of hosts from a file, once a second. While the file is missing or invalid, the
  /// previous list stays in force, and the status of the host's groups shows the error.
  ///
  /// @param file at most 1 MiB of UTF-8, with or without a byte order mark
  /// @return settings with defaults for everything else
  public static AutopilotConfig watching(Path file) {
    return from(file.toString(), () -> PropertiesFile.readText(file));
  }

  /// Like [#watching], for a list that is not in a file.
  ///
  /// @param hosts called once a second on a host thread, so it must return quickly
  /// @return settings with defaults for everything else
  public static AutopilotConfig polling(Callable<String> hosts) {
    return from("hosts", Objects.requireNonNull(hosts, "hosts"));
  }

  private static AutopilotConfig from(String name, Callable<String> hosts) {
    return new AutopilotConfig(
        new AutopilotSettings(name, hosts, 0, 0, false, Duration.ofMinutes(10)));
  }

  /// Limits the voters of each group. Groups then spread evenly over the listed hosts, and each
  /// group's voters spread over as many zones as possible.
  ///
  /// @param count 3 to 56, the same on all hosts; by default 0, which means all listed hosts
  /// @return a copy with the setting changed
  public AutopilotConfig withVoters(int count) {
    return with(count, settings.featureLevel(), settings.bootstrap(), settings.dropAfter());
  }

  /// Sets the feature level that groups should reach. Raising a level ends the rollback to releases
  /// that do not support it.
  ///
  /// @param level 1 to [io.bowline.raft.model.Membership#FEATURE_LEVEL], the same on all hosts; by
  ///   default 0, with which a new group starts at level 5 and no level is raised
  /// @return a copy with the setting changed
  public AutopilotConfig withFeatureLevel(int level) {
    return with(settings.voters(), level, settings.bootstrap(), settings.dropAfter());
  }

  /// Lets empty hosts form a group without [RaftAdmin#bootstrap]. Use it only in development: hosts
  /// that have all lost their data would silently form a new, empty group.
  ///
  /// @param always by default false
  /// @return a copy with the setting changed
  public AutopilotConfig withBootstrap(boolean always) {
    return with(settings.voters(), settings.featureLevel(), always, settings.dropAfter());
  }

  /// Sets how long an unlisted learner may be silent before it is dropped. A dropped host can
  /// return with its data. A replica that was created for a move and never joined is kept for as
  /// long.
  ///
  /// @param silence 1 s to 365 days; by default 10 minutes
  /// @return a copy with the setting changed
  public AutopilotConfig withDropAfter(Duration silence) {
    return with(settings.voters(), settings.featureLevel(), settings.bootstrap(), silence);
  }

  private AutopilotConfig with(int voters, int level, boolean bootstrap, Duration dropAfter) {
    return new AutopilotConfig(
        new AutopilotSettings(
            settings.sourceName(), settings.source(), voters, level, bootstrap, dropAfter));
  }
}
