package io.bowline.raft.grpc.internal.admin;

import io.bowline.raft.HostInventory;
import io.bowline.raft.MemberStatus;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.ServiceStatus;
import io.bowline.raft.SnapshotStatus;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.proto.AutopilotView;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.InventoryView;
import io.bowline.raft.grpc.proto.MemberView;
import io.bowline.raft.grpc.proto.RefusedView;
import io.bowline.raft.grpc.proto.ReplicationView;
import io.bowline.raft.grpc.proto.ScrubView;
import io.bowline.raft.grpc.proto.SettingsView;
import io.bowline.raft.grpc.proto.SnapshotWorkView;
import io.bowline.raft.model.AutopilotStatus;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.ScrubStatus;
import io.bowline.raft.model.SnapshotWork;
import java.lang.reflect.RecordComponent;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Converts a node's status to `admin.proto` messages.
final class StatusCodec {
  private StatusCodec() {}

  static GroupView toProto(GroupId group, NodeStatus status, long usableBytes) {
    GroupView.Builder view =
        GroupView.newBuilder()
            .setGroup(group.value())
            .setRole(status.haltedBecause() == null ? status.role().name() : "HALTED")
            .setTerm(status.term())
            .setLeader(orEmpty(status.leader()))
            .setLastIndex(status.lastIndex())
            .setLastTerm(status.lastTerm())
            .setCommitIndex(status.commitIndex())
            .setApplied(status.lastApplied())
            .setIncarnation(orEmpty(status.incarnation()))
            .setMembershipIndex(status.membershipIndex())
            .setSettings(toProto(status.membership().settings()));
    if (status.founding().state() == Founding.State.COMPLETE) {
      view.setFounding(orEmpty(status.founding().founding()));
    }
    if (usableBytes != Long.MAX_VALUE) {
      view.setUsableBytes(usableBytes);
    }
    addTrouble(view, status);
    status.mayFail().ifPresent(view::setMayFail);
    if (status.members().isEmpty()) {
      status.membership().members().forEach(member -> view.addMembers(toProto(member)));
    }
    status
        .members()
        .forEach(memberStatus ->
            view.addMembers(toProto(memberStatus.member()).setReplication(toProto(memberStatus))));
    add(view, status.snapshots());
    add(view, status.service());
    return view.build();
  }

  /// The CLI removes the start of a halt's text, to group the nodes by the reason.
  private static void addTrouble(GroupView.Builder view, NodeStatus status) {
    if (status.haltedBecause() != null) {
      view.setTroubleCode("ended").setTrouble("the node has halted: " + status.haltedBecause());
    } else if (status.founding().state() != Founding.State.COMPLETE) {
      view.setTroubleCode("no_leader").setTrouble(status.founding().text());
    } else {
      status.service().trouble().ifPresent(view::setTrouble);
      status.service().troubleCode().ifPresent(view::setTroubleCode);
    }
  }

  private static void add(GroupView.Builder view, SnapshotStatus snapshots) {
    view.setLogBytes(snapshots.logBytes());
    snapshots.databaseBytes().ifPresent(view::setDatabaseBytes);
    SnapshotStatus.Newest newest = snapshots.newest();
    if (newest != null) {
      view.setSnapshotIndex(newest.index()).setSnapshotBytes(newest.bytes());
    }
    snapshots.underWay().forEach(work -> view.addSnapshotWork(toProto(work)));
  }

  private static void add(GroupView.Builder view, ServiceStatus service) {
    view.setSessions(service.sessions())
        .setTimedCommits(service.timedCommits())
        .setCommitNanos(service.commitTime().toNanos())
        .setApplicationLevel(service.applicationLevel());
    view.setDatabaseLosses(service.databaseLosses());
    service.sinceDatabaseLoss().ifPresent(age -> view.setDatabaseLossAgeMillis(age.toMillis()));
    service.divergedFrom().forEach((peer, what) -> view.putDivergedFrom(peer.value(), what));
    service
        .versionDifferences()
        .forEach((peer, what) -> view.putVersionDifferences(peer.value(), what));
    service.autopilot().map(StatusCodec::toProto).ifPresent(view::setAutopilot);
    for (ServiceStatus.Failure failure : service.failures()) {
      view.addFailuresBuilder()
          .setWork(failure.work())
          .setDurationMillis(failure.duration().toMillis())
          .setAttempts(failure.attempts())
          .setLastError(failure.lastError());
    }
    for (ServiceStatus.Refused sum : service.refused()) {
      view.addRefused(
          RefusedView.newBuilder()
              .setReason(sum.reason())
              .setCount(sum.count())
              .setLast(NetworkInputChecks.sanitize(sum.last().toString())));
    }
    for (RecordComponent setting : RaftConfig.class.getRecordComponents()) {
      try {
        view.putConfig(
            setting.getName(), String.valueOf(setting.getAccessor().invoke(service.config())));
      } catch (ReflectiveOperationException e) {
        throw new LinkageError("cannot read the components of RaftConfig", e);
      }
    }
  }

  private static AutopilotView.Builder toProto(AutopilotStatus status) {
    return AutopilotView.newBuilder()
        .addAllVoters(status.voters().stream().map(NodeId::value).toList())
        .setPaused(status.paused())
        .setAlwaysBootstraps(status.alwaysBootstraps())
        .setNextStep(status.nextStep().orElse(""))
        .setBlockedBy(status.blockedBy().orElse(""));
  }

  private static MemberView.Builder toProto(Member member) {
    return MemberView.newBuilder()
        .setId(member.id().value())
        .setAddress(member.address())
        .setRole(member.role().name())
        .setIncarnation(orEmpty(member.incarnation()))
        .setPriority(member.priority())
        .addAllAttributes(member.attributes());
  }

  private static ReplicationView toProto(MemberStatus memberStatus) {
    ReplicationView.Builder view =
        ReplicationView.newBuilder()
            .setState(memberStatus.replication().name())
            .setAlive(memberStatus.alive())
            .setMatchIndex(memberStatus.matchIndex())
            .setApplied(memberStatus.applied())
            .setLagEntries(memberStatus.lagEntries())
            .setLagBytes(memberStatus.lagBytes())
            .setTrouble(memberStatus.trouble().orElse(""))
            .setTroubleCode(memberStatus.troubleCode().orElse(""));
    memberStatus.transfer().ifPresent(work -> view.setTransfer(toProto(work)));
    return view.build();
  }

  private static SnapshotWorkView toProto(SnapshotWork work) {
    return SnapshotWorkView.newBuilder()
        .setKind(work.kind().name())
        .setIndex(work.index())
        .setDoneBytes(work.doneBytes())
        .setTotalBytes(work.totalBytes())
        .build();
  }

  private static SettingsView toProto(GroupSettings settings) {
    return SettingsView.newBuilder()
        .setSessionLifetimeNanos(settings.sessionLifetimeNanos())
        .setMaxSessions(settings.maxSessions())
        .setMaxRepliesPerSession(settings.maxRepliesPerSession())
        .setMaxReplyBytes(settings.maxReplyBytes())
        .setLeaseBoundNanos(settings.leaseBoundNanos())
        .setFeatureLevel(settings.featureLevel())
        .setApplicationLevel(settings.applicationLevel())
        .build();
  }

  static String orEmpty(@Nullable Object id) {
    return id == null ? "" : id.toString();
  }

  static InventoryView.Builder toProto(HostInventory inventory, Predicate<GroupId> isSelected) {
    InventoryView.Builder view = InventoryView.newBuilder();
    for (HostInventory.ClosedReplica replica : inventory.closed()) {
      if (isSelected.test(replica.group())) {
        view.addClosedBuilder()
            .setGroup(replica.group().value())
            .setBootstrapId(orEmpty(replica.bootstrapId().orElse(null)))
            .setLastError(NetworkInputChecks.sanitize(replica.lastError().orElse("")));
      }
    }
    inventory.rootGroups().stream()
        .filter(isSelected)
        .forEach(group -> view.addRootGroups(group.value()));
    inventory.duplicateGroups().stream()
        .filter(isSelected)
        .forEach(group -> view.addDuplicateGroups(group.value()));
    inventory.destroyedGroups().entrySet().stream()
        .filter(entry -> isSelected.test(entry.getKey()))
        .forEach(
            entry -> view.putDestroyedGroups(entry.getKey().value(), entry.getValue().toString()));
    inventory.heardHosts().stream().map(NodeId::value).sorted().forEach(view::addHeardHosts);
    inventory.zones().forEach((node, zone) -> view.putZones(node.value(), zone));
    return view;
  }

  static ScrubView toProto(ScrubStatus status) {
    return ScrubView.newBuilder()
        .setPasses(status.passes())
        .setVerifiedBytes(status.verifiedBytes())
        .setRepairedFiles(status.repairedFiles())
        .setReadErrors(status.readErrors())
        .addAllProblems(status.problems())
        .build();
  }
}
