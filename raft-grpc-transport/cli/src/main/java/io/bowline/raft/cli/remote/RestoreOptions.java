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

/**
 * Options for a group that is restored from a backup. Also manages the receipt file that prevents
 * restoring the same group twice.
 */
public final class RestoreOptions {
  @Option(names = "--cluster", required = true, description = "Cluster ID of the new group.")
  public String cluster = "";

  @Option(
      names = "--session-seconds",
      paramLabel = "TIME",
      converter = UnitConverters.Seconds.class,
      description = "Time after which an idle session expires, such as 600 or 10m.")
  Duration sessionLifetime = Duration.ofNanos(GroupSettings.defaults().sessionLifetimeNanos());

  @Option(names = "--sessions", description = "Maximum number of sessions.")
  int sessions = GroupSettings.defaults().maxSessions();

  @Option(
      names = "--lease-millis",
      paramLabel = "TIME",
      converter = UnitConverters.Millis.class,
      description = "Maximum lease duration, such as 500 or 2s; 0 disables leases.")
  Duration lease = Duration.ZERO;

  public GroupSettings settings() {
    return new GroupSettings(
        sessionLifetime.toNanos(),
        sessions,
        GroupSettings.defaults().maxRepliesPerSession(),
        lease.toNanos(),
        // The restored group keeps the level of the backup. Every server accepts the default.
        GroupSettings.defaults().featureLevel());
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

  /**
   * Returns the path of the receipt, a file that records that this backup was restored as this
   * group. The receipt is stored next to the backup, because one node cannot tell that the backup
   * was already restored on another.
   */
  private Path receipt(Path backup, String group) {
    return Path.of(backup + "." + cluster + "." + group + ".restored");
  }

  /** Returns an error message if the backup was already restored as this group, otherwise null. */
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
