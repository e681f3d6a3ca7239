package io.bowline.raft.grpc.internal.admin;

import io.bowline.raft.RaftHost;
import io.bowline.raft.grpc.Restorer;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import java.io.InputStream;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Runs operators' restore requests one at a time, each on its own thread because it blocks.
public final class RestoreRunner {
  private final AtomicBoolean running = new AtomicBoolean();
  public volatile @Nullable Restorer restorer;

  void begin(ClusterId cluster, RaftHost host, AdminRequest request, AdminReplyStream stream) {
    Restorer callback = restorer;
    GroupId group = GroupId.of(request.getGroup());
    if (callback == null) {
      stream.finish(
          AdminCodec.refused(
              "NOT_SUPPORTED",
              "the application on "
                  + host.node()
                  + " passed no Restorer to serveAdmin: run `bowline restore` on that machine"));
    } else if (!cluster.value().equals(request.getRestore().getCluster())) {
      stream.finish(
          AdminCodec.refused(
              "INVALID",
              host.node()
                  + " belongs to cluster '"
                  + cluster
                  + "': specify that cluster, or use another node"));
    } else if (host.groups().containsKey(group)) {
      stream.finish(
          AdminCodec.refused(
              "NOT_RESTORED",
              host.node()
                  + " serves group '"
                  + group
                  + "' already: restore on a node that does not"));
    } else if (running.getAndSet(true)) {
      stream.finish(
          AdminCodec.refused("RUNNING", "another restore is in progress: wait for it to finish"));
    } else {
      Thread.ofPlatform()
          .daemon()
          .name("bowline-restore")
          .start(() -> stream.finish(run(callback, group, request, stream.upload)));
    }
  }

  private AdminOutcome.Builder run(
      Restorer callback, GroupId group, AdminRequest request, InputStream backup) {
    try {
      callback.restore(group, AdminCodec.fromProto(request.getRestore().getSettings()), backup);
      return AdminCodec.done(
          "group '"
              + group
              + "' was restored with this node as its only member: start the other nodes "
              + "with join, then add them. If the service has calls or dates, check the data, and"
              + " run bowline admin activate");
    } catch (Exception | Error e) {
      return AdminCodec.refused("NOT_RESTORED", NetworkInputChecks.sanitize(e));
    } finally {
      running.set(false);
    }
  }
}
