package io.bowline.raft.cli;

import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The settings of a group that is made of a backup, and the receipt which keeps it from being made
 * twice.
 */
final class NewGroup {
  @Option(names = "--cluster", required = true, description = "Of the new group.")
  String cluster = "";

  @Option(names = "--session-seconds", description = "The lifetime of a session that is not used.")
  long sessionSeconds =
      Duration.ofNanos(GroupSettings.defaults().sessionLifetimeNanos()).toSeconds();

  @Option(names = "--sessions", description = "How many there may be.")
  int sessions = GroupSettings.defaults().maxSessions();

  @Option(names = "--lease-millis", description = "The longest lease; 0 allows none.")
  long leaseMillis;

  GroupSettings settings() {
    return new GroupSettings(
        TimeUnit.SECONDS.toNanos(sessionSeconds),
        sessions,
        GroupSettings.defaults().maxRepliesPerSession(),
        TimeUnit.MILLISECONDS.toNanos(leaseMillis),
        Membership.FEATURE_LEVEL);
  }

  AdminRequest request(String group) {
    GroupSettings wished = settings();
    AdminRequest.Builder request = AdminRequest.newBuilder().setGroup(group);
    request
        .getRestoreBuilder()
        .setCluster(cluster)
        .getSettingsBuilder()
        .setSessionLifetimeNanos(wished.sessionLifetimeNanos())
        .setMaxSessions(wished.maxSessions())
        .setMaxRepliesPerSession(wished.maxRepliesPerSession())
        .setMaxReplyBytes(wished.maxReplyBytes())
        .setLeaseBoundNanos(wished.leaseBoundNanos())
        .setFeatureLevel(wished.featureLevel())
        .setApplicationLevel(wished.applicationLevel());
    return request.build();
  }

  /** Beside the backup: no node knows of another one. */
  private Path receipt(Path backup, String group) {
    return Path.of(backup + "." + cluster + "." + group + ".restored");
  }

  /** Why it is not restored again; null if it never was. */
  @Nullable String doneBefore(Path backup, String group) {
    Path receipt = receipt(backup, group);
    return Files.exists(receipt)
        ? backup
            + " was restored as this cluster and group before, and a second time makes a second group of the same name: let this node join the first; if that is gone, remove "
            + receipt
        : null;
  }

  void note(Path backup, String group, String where, Consumer<String> warning) {
    try {
      Files.writeString(receipt(backup, group), where + "\n");
    } catch (IOException e) {
      warning.accept("no receipt can be written, so nothing stops a second restore: " + e);
    }
  }
}
