package io.bowline.raft.cli.remote;

import io.bowline.raft.cli.output.UnitConverters;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.model.GroupSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// Options for a group that is restored from a backup. Also manages the receipt file that prevents
/// restoring the same group twice.
public final class RestoreOptions {
  private static final String OR_KEPT = ", but a restore with entries keeps the old value.";

  @Option(names = "--cluster", required = true, description = "Cluster ID of the new group.")
  public String cluster = "";

  @Option(
      names = "--session-seconds",
      paramLabel = "TIME",
      converter = UnitConverters.Seconds.class,
      description =
          "Time after which an idle session expires, such as 600 or 10m. Default: 1h" + OR_KEPT)
  @Nullable Duration sessionLifetime;

  @Option(
      names = "--sessions",
      description = "Maximum number of sessions. Default: 10000" + OR_KEPT)
  @Nullable Integer sessions;

  @Option(
      names = "--lease-millis",
      paramLabel = "TIME",
      converter = UnitConverters.Millis.class,
      description =
          "Maximum lease duration, such as 500 or 2s; 0 disables leases. Default: 0" + OR_KEPT)
  @Nullable Duration lease;

  public GroupSettings settings() {
    // The restored group keeps the levels of the backup. Every server accepts the lowest ones.
    return override(GroupSettings.defaults().withLevels(1, 1));
  }

  /// Replaces those settings for which an option was given.
  public GroupSettings override(GroupSettings base) {
    return new GroupSettings(
        sessionLifetime == null ? base.sessionLifetimeNanos() : sessionLifetime.toNanos(),
        sessions == null ? base.maxSessions() : sessions,
        base.maxRepliesPerSession(),
        base.maxReplyBytes(),
        lease == null ? base.leaseBoundNanos() : lease.toNanos(),
        base.featureLevel(),
        base.applicationLevel());
  }

  AdminRequest request(String group) {
    GroupSettings requested = settings();
    AdminRequest.Builder request = AdminRequest.newBuilder().setGroup(group);
    request
        .getRestoreBuilder()
        .setCluster(cluster)
        .getSettingsBuilder()
        .setSessionLifetimeNanos(requested.sessionLifetimeNanos())
        .setMaxSessions(requested.maxSessions())
        .setMaxRepliesPerSession(requested.maxRepliesPerSession())
        .setMaxReplyBytes(requested.maxReplyBytes())
        .setLeaseBoundNanos(requested.leaseBoundNanos())
        .setFeatureLevel(requested.featureLevel())
        .setApplicationLevel(requested.applicationLevel());
    return request.build();
  }

  /// Returns the path of the receipt, a file that records that this backup was restored as this
  /// group. The receipt is stored next to the backup, because one node cannot tell that the backup
  /// was already restored on another.
  private Path receipt(Path backup, String group) {
    return Path.of(backup + "." + cluster + "." + group + ".restored");
  }

  /// Returns an error message if the backup was already restored as this group, otherwise null.
  public @Nullable String duplicateRestoreError(Path backup, String group) {
    Path receipt = receipt(backup, group);
    return Files.exists(receipt)
        ? backup
            + " was restored as this cluster and group before. Restoring it again would "
            + "create a second group with the same name. Join this node to the existing "
            + "group or, if that group is gone, delete "
            + receipt
        : null;
  }

  public void writeReceipt(Path backup, String group, String where, Consumer<String> warning) {
    try {
      Files.writeString(receipt(backup, group), where + "\n");
    } catch (IOException e) {
      warning.accept(
          "cannot write the receipt file, so a duplicate restore will not be detected: " + e);
    }
  }
}
