package io.bowline.raft.grpc.internal.admin;

import io.bowline.raft.HostInventory;
import io.bowline.raft.RaftAdmin;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.grpc.Caller;
import io.bowline.raft.grpc.internal.limit.AcceptedStream;
import io.bowline.raft.grpc.internal.limit.StreamAdmission;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.net.SystemScheduler;
import io.bowline.raft.grpc.internal.peer.TransportContext;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.wire.RpcMethods;
import io.bowline.raft.grpc.proto.AdminEvent;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminReply;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.HostView;
import io.bowline.raft.grpc.proto.InventoryView;
import io.bowline.raft.grpc.proto.Wish;
import io.bowline.raft.logging.BuildVersion;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.grpc.Metadata;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The gRPC admin service. Each stream carries one request to the [RaftAdmin] of a group. Requests
/// start on a dedicated thread, because a status request can cover thousands of groups.
public final class AdminService {
  private static final GuardedLogger LOG = GuardedLogger.of(AdminService.class);
  private static final int MAX_REQUEST_BYTES = 60 << 10;

  private final SystemScheduler thread = new SystemScheduler("bowline-grpc-admin");
  private final FreeSpaceProbe freeSpace = new FreeSpaceProbe();
  private final AppliedEntrySender appliedEntries =
      new AppliedEntrySender(task -> thread.after(0, task));
  public final RestoreRunner restores = new RestoreRunner();
  private volatile @Nullable RaftHost host;

  public void serve(RaftHost served) {
    host = served;
  }

  public void close() {
    thread.close();
    freeSpace.close();
  }

  public ServerServiceDefinition define(TransportContext context, StreamAdmission admission) {
    return ServerServiceDefinition.builder(RpcMethods.ADMIN)
        .addMethod(
            RpcMethods.serverMethod(RpcMethods.ADMIN, RpcMethods.ASK),
            admission.guard(
                AccessControl.Endpoint.ADMIN,
                (call, _, inbound) -> {
                  AdminReplyStream stream =
                      new AdminReplyStream(
                          call, (of, bytes) -> onRequest(context, inbound, of, bytes));
                  inbound.setCloseHandler(
                      reason -> stream.abort(Status.FAILED_PRECONDITION, reason));
                  call.sendHeaders(new Metadata());
                  call.request(1);
                  return stream;
                }))
        .build();
  }

  private void onRequest(
      TransportContext context, AcceptedStream inbound, AdminReplyStream stream, byte[] bytes) {
    try {
      NetworkInputChecks.atMost("request bytes", bytes.length, MAX_REQUEST_BYTES);
      AdminRequest request = AdminRequest.parseFrom(bytes);
      RaftHost served = host;
      if (!inbound.onHello()) {
        return;
      }
      if (served == null) {
        stream.abort(
            Status.UNIMPLEMENTED,
            "the admin API is not enabled on "
                + context.local.node()
                + ": the application must call GrpcTransport.serveAdmin");
      } else {
        thread.after(0, new AdminCall(context, served, inbound.caller, request, stream)::begin);
      }
    } catch (IOException e) {
      stream.abort(Status.INVALID_ARGUMENT, NetworkInputChecks.sanitize(e));
    }
  }

  /// Authorizes and executes one admin request.
  private final class AdminCall {
    private final TransportContext context;
    private final RaftHost served;
    private final Caller caller;
    private final AdminRequest request;
    private final AdminReplyStream stream;

    AdminCall(
        TransportContext context,
        RaftHost served,
        Caller caller,
        AdminRequest request,
        AdminReplyStream stream) {
      this.context = context;
      this.served = served;
      this.caller = caller;
      this.request = request;
      this.stream = stream;
    }

    void begin() {
      try {
        boolean allowsAllGroups =
            request.hasStatus()
                || request.hasEvents()
                || request.hasReplaceHost()
                || request.hasDrain()
                || request.hasPauseAutopilot();
        GroupId named =
            allowsAllGroups && request.getGroup().isEmpty() ? null : GroupId.of(request.getGroup());
        String denialReason = denialReason(named);
        Map<GroupId, RaftNode<?, ?>> groups = served.groups();
        Predicate<GroupId> isSelected =
            group -> named == null ? denialReason(group) == null : group.equals(named);
        boolean omitsGroups = groups.keySet().removeIf(isSelected.negate());
        if (denialReason != null) {
          context.warnings.warnUntrusted("refused an operator", denialReason);
          stream.finish(AdminCodec.refused("NOT_ALLOWED", denialReason));
        } else if (request.hasStatus()) {
          HostInventory inventory = served.inventory();
          omitsGroups |= !inventory.closed().stream().allMatch(one -> isSelected.test(one.group()));
          sendStatus(
              groups,
              StatusCodec.toProto(inventory, isSelected)
                  .setHidesGroups(named == null && omitsGroups));
        } else if (request.hasReplaceHost()) {
          logRequest(named);
          HostOperationRunner.replace(served, request, isSelected, stream);
        } else if (request.hasDrain() || request.hasPauseAutopilot()) {
          executeOnHost(named);
        } else if (request.hasDestroy()) {
          logRequest(named);
          HostOperationRunner.destroy(served, request, stream);
        } else if (request.hasRestore()) {
          logRequest(named);
          restores.begin(context.local.cluster(), served, request, stream);
        } else if (named != null && groups.isEmpty()) {
          stream.finish(
              AdminCodec.refused(
                  "NOT_SERVED",
                  served.node()
                      + " serves no group '"
                      + named
                      + "': use status to list its groups"));
        } else if (request.hasEvents()) {
          groups.forEach(this::subscribeToEvents);
        } else if (request.hasReadApplied()) {
          // Not logged, because an archiver asks several times a second.
          appliedEntries.send(
              groups.values().iterator().next().admin(), request.getReadApplied(), stream);
        } else {
          logRequest(named);
          execute(groups.values().iterator().next().admin());
        }
      } catch (IllegalArgumentException e) {
        stream.finish(AdminCodec.refused("INVALID", NetworkInputChecks.sanitize(e)));
      } catch (RuntimeException | Error e) {
        stream.abort(Status.INTERNAL, NetworkInputChecks.sanitize(e));
      }
    }

    private void executeOnHost(@Nullable GroupId named) {
      String operation = request.hasDrain() ? "a drain" : "a pause";
      if (named != null) {
        throw new IllegalArgumentException(
            "group=" + named + ": " + operation + " covers the whole host, so name no group");
      }
      if (served.groups().keySet().stream().anyMatch(group -> denialReason(group) != null)) {
        String reason =
            caller + " needs access to every group of a host to start or end " + operation;
        context.warnings.warnUntrusted("refused an operator", reason);
        stream.finish(AdminCodec.refused("NOT_ALLOWED", reason));
        return;
      }
      logRequest(null);
      if (request.hasDrain()) {
        HostOperationRunner.setDrained(served, request, stream);
      } else {
        HostOperationRunner.setPaused(served, request.getPauseAutopilot(), stream);
      }
    }

    private void logRequest(@Nullable GroupId group) {
      String summary =
          NetworkInputChecks.sanitize(request.toString().strip().replaceAll("\\s+", " "));
      LOG.withContext(served.node(), group)
          .info(
              "admin request: " + summary,
              "by",
              context.accessControl.isPlaintext() ? null : caller);
    }

    /// Returns why the request is denied, or null if it is allowed. A caller with a node's
    /// certificate may only request status, leadership transfer, draining and bootstrap from that
    /// same node. This lets a script on the host do those without an admin certificate.
    private @Nullable String denialReason(@Nullable GroupId group) {
      if (caller.role() == Caller.Role.NODE
          && !(context.accessControl.isNode(stream.attributes(), served.node())
              && (request.hasStatus()
                  || request.hasTransfer()
                  || request.hasDrain()
                  || request.hasBootstrap()))) {
        return caller
            + " may only request status, bootstrap and transfer from its own node, or drain it: use a "
            + "certificate for bowline://CLUSTER/admin/NAME";
      }
      return group == null ? null : context.accessControl.denialReason(caller, group);
    }

    private void execute(RaftAdmin plain) {
      RaftAdmin admin =
          request.getWithinMillis() == 0
              ? plain
              : plain.within(Duration.ofMillis(request.getWithinMillis()));
      CompletableFuture<AdminOutcome.Builder> outcome =
          switch (request.getBodyCase()) {
            case CHANGE ->
                change(admin, request.getChange())
                    .thenApply(result -> AdminCodec.toProto(result, request.getChange()));
            case TRANSFER ->
                (request.getTransfer().isEmpty()
                        ? admin.transfer()
                        : admin.transfer(NodeId.of(request.getTransfer())))
                    .thenApply(AdminCodec::toProto);
            case BOOTSTRAP -> {
              CompletableFuture<MembershipOutcome> call = admin.bootstrap();
              stream.onEnd(() -> call.cancel(false));
              yield call.thenApply(AdminCodec::toProto);
            }
            case ACTIVATE ->
                (request.getActivate().getAcceptClock()
                        ? admin.activateAcceptingClock()
                        : admin.activate(
                            Instant.ofEpochMilli(request.getActivate().getClockMillis())))
                    .thenApply(AdminCodec::toActivationOutcome);
            case SNAPSHOT -> admin.snapshot().thenApply(AdminCodec::toProto);
            case BACKUP -> request.getBackupConfirmed() ? confirmAndBackUp(admin) : backUp(admin);
            case RESUME_BACKUP ->
                admin
                    .repeatBackup(
                        stream.backupOutput(request.getBackupOffset()),
                        request.getResumeBackup().toByteArray())
                    .thenApply(AdminCodec::toProto);
            case HASH_STATE_AFTER ->
                StateHashRunner.run(admin, request.getHashStateAfter(), stream);
            case CANCEL -> {
              admin.cancel();
              yield CompletableFuture.completedFuture(
                  AdminCodec.done(
                      "the pending membership change on "
                          + served.node()
                          + ", if any, is cancelled"));
            }
            default ->
                throw new IllegalArgumentException(
                    "unknown admin request: use a client of the same version as " + "this node");
          };
      CompletableFuture<?> _ = outcome.thenAccept(stream::finish);
    }

    private CompletableFuture<AdminOutcome.Builder> backUp(RaftAdmin admin) {
      OutputStream sink = stream.backupOutput(0);
      return (request.getBackupIfOutvoted() ? admin.backupEvenIfOutvoted(sink) : admin.backup(sink))
          .thenApply(AdminCodec::toProto);
    }

    private CompletableFuture<AdminOutcome.Builder> confirmAndBackUp(RaftAdmin admin) {
      return admin
          .confirmReadIndex()
          .thenCompose(read ->
              read instanceof Outcome.NotCommitted<Long> failed
                  ? CompletableFuture.completedFuture(
                      AdminCodec.refused(
                          "NOT_LEADER",
                          served.node()
                              + " cannot confirm that it has every acknowledged write: "
                              + failed.refusal()))
                  : backUp(admin));
    }

    private CompletableFuture<MembershipOutcome> change(RaftAdmin plain, Wish requestedChange) {
      RaftAdmin admin =
          plain.onProgress(
              now -> stream.offer(AdminReply.newBuilder().setProgress(AdminCodec.toProto(now))));
      admin = requestedChange.hasAt() ? admin.at(requestedChange.getAt()) : admin;
      admin = requestedChange.getForce() ? admin.forced() : admin;
      admin =
          requestedChange.getWithinBytes() == 0
              ? admin
              : admin.withinBytes(requestedChange.getWithinBytes());
      return admin.change(
          requestedChange.getStepsList().stream().map(AdminCodec::fromProto).toList());
    }

    private void subscribeToEvents(GroupId group, RaftNode<?, ?> node) {
      stream.onEnd(
          node.admin()
              .events(event -> {
                AdminEvent.Builder encoded =
                    AdminEvent.newBuilder()
                        .setMillis(System.currentTimeMillis())
                        .setNode(served.node().value())
                        .setGroup(group.value())
                        .setKind(event.kind().name())
                        .setText(event.text());
                if (!stream.offer(AdminReply.newBuilder().setEvent(encoded))) {
                  stream.abort(
                      Status.ABORTED,
                      "the subscriber is not reading events fast enough: subscribe " + "again");
                }
              }));
    }

    private void sendStatus(Map<GroupId, RaftNode<?, ?>> groups, InventoryView.Builder inventory) {
      List<CompletableFuture<GroupView>> views = new ArrayList<>();
      groups.forEach((group, node) -> {
        CompletableFuture<Long> space = freeSpace.query(group, node.admin()::usableBytes);
        views.add(
            node.status()
                .thenCombine(
                    space, (status, usable) -> StatusCodec.toProto(group, status, usable)));
      });
      CompletableFuture<?> _ =
          CompletableFuture.allOf(views.toArray(CompletableFuture<?>[]::new))
              .thenRun(() -> {
                HostView.Builder view = hostView().setInventory(inventory);
                views.forEach(one -> view.addGroups(one.join()));
                stream.finish(AdminReply.newBuilder().setStatus(view));
              });
    }

    private HostView.Builder hostView() {
      HostView.Builder view =
          HostView.newBuilder()
              .setCluster(context.local.cluster().value())
              .setNode(served.node().value())
              .setAddress(served.address())
              .setVersion(BuildVersion.TEXT)
              .setDrained(served.isDrained())
              .setScrub(StatusCodec.toProto(served.scrubStatus()))
              .setFeatureLevel(context.local.featureLevel())
              .setClockMillis(System.currentTimeMillis())
              .addAllTlsProblems(context.accessControl.tlsProblems())
              .setConnections(context.admission.clients.connections())
              .setStreams(context.admission.clients.streams());
      return context.accessControl.isPlaintext()
          ? view
          : view.setCertificateDays(context.accessControl.daysLeft())
              .setCertificateLifetimeDays(context.accessControl.lifetimeDays());
    }
  }
}
