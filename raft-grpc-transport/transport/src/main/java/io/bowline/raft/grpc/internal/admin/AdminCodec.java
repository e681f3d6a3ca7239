package io.bowline.raft.grpc.internal.admin;

import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.CatchUpView;
import io.bowline.raft.grpc.proto.SettingsView;
import io.bowline.raft.grpc.proto.Wish;
import io.bowline.raft.grpc.proto.WishStep;
import io.bowline.raft.model.BackupOutcome;
import io.bowline.raft.model.CatchUp;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.TransferOutcome;
import java.util.stream.Collectors;

/// Decodes membership changes from `admin.proto` messages, and encodes the results of admin
/// operations as such messages.
final class AdminCodec {
  private AdminCodec() {}

  /// Decodes one step of a membership change. Throws IllegalArgumentException if it is invalid.
  static MemberChange fromProto(WishStep step) {
    return switch (step.getKind()) {
      case ADD -> new MemberChange.AddVoter(id(step), step.getAddress());
      case ADD_LEARNER -> new MemberChange.AddLearner(id(step), step.getAddress());
      case PROMOTE -> new MemberChange.Promote(id(step));
      case DEMOTE -> new MemberChange.Demote(id(step));
      case REMOVE -> new MemberChange.Remove(id(step));
      case REMOVE_LEARNER -> new MemberChange.RemoveLearner(id(step));
      case REPLACE ->
          new MemberChange.Replace(NodeId.of(step.getOld()), id(step), step.getAddress());
      case MOVE -> new MemberChange.Move(id(step), step.getAddress());
      case DESCRIBE ->
          new MemberChange.Describe(id(step), step.getPriority(), step.getAttributesList());
      case SET -> new MemberChange.Settings(fromProto(step.getSettings()));
      case RAISE_FEATURE_LEVEL -> new MemberChange.RaiseFeatureLevel(step.getLevel());
      case RAISE_APPLICATION_LEVEL -> new MemberChange.RaiseApplicationLevel(step.getLevel());
      case KIND_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalArgumentException(
              "unknown kind of membership change "
                  + step.getKindValue()
                  + ": use a client of the same version as this node");
    };
  }

  private static NodeId id(WishStep step) {
    return NodeId.of(step.getId());
  }

  static GroupSettings fromProto(SettingsView view) {
    return new GroupSettings(
        view.getSessionLifetimeNanos(),
        view.getMaxSessions(),
        view.getMaxRepliesPerSession(),
        view.getMaxReplyBytes(),
        view.getLeaseBoundNanos(),
        view.getFeatureLevel(),
        view.getApplicationLevel());
  }

  /// Adds the new level to the outcome of a raise, whose list of members shows no change.
  static AdminOutcome.Builder toProto(MembershipOutcome outcome, Wish change) {
    AdminOutcome.Builder proto = toProto(outcome);
    if (outcome instanceof MembershipOutcome.Done done) {
      GroupSettings settings = done.membership().settings();
      for (WishStep step : change.getStepsList()) {
        String level =
            switch (step.getKind()) {
              case RAISE_FEATURE_LEVEL -> "; feature level " + settings.featureLevel();
              case RAISE_APPLICATION_LEVEL -> "; application level " + settings.applicationLevel();
              default -> "";
            };
        proto.setMessage(proto.getMessage() + level);
      }
    }
    return proto;
  }

  static AdminOutcome.Builder toProto(MembershipOutcome outcome) {
    return switch (outcome) {
      case MembershipOutcome.Done done ->
          done("index " + done.index() + ": " + members(done.membership())).setIndex(done.index());
      case MembershipOutcome.Conflict other ->
          refused(
                  "CONFLICT",
                  "the current membership is at index "
                      + other.index()
                      + ", "
                      + members(other.membership())
                      + ": review it and retry with that index")
              .setIndex(other.index());
      case MembershipOutcome.Refused refused ->
          refused(refused.reason(), refused.message())
              .setLeader(StatusCodec.orEmpty(refused.leader()));
      case MembershipOutcome.Unknown unknown ->
          unknown(unknown.reason()).setIndex(unknown.readIndex());
    };
  }

  private static String members(Membership membership) {
    return membership.members().stream()
        .map(member -> member.id() + " " + member.role())
        .collect(Collectors.joining(", "));
  }

  static AdminOutcome.Builder toProto(TransferOutcome outcome) {
    return switch (outcome) {
      case TransferOutcome.Done(var leader, var term) ->
          done(leader + " leads in term " + term).setLeader(leader.value());
      case TransferOutcome.Refused refused ->
          refused(refused.reason(), refused.message())
              .setLeader(StatusCodec.orEmpty(refused.leader()));
      case TransferOutcome.Unknown(var reason) -> unknown(reason);
    };
  }

  static AdminOutcome.Builder toProto(SnapshotOutcome outcome) {
    return switch (outcome) {
      case SnapshotOutcome.NotTaken none -> refused(none.reason(), none.detail());
      case SnapshotOutcome.Taken taken -> doneWithSize("snapshot", taken.index(), taken.bytes());
    };
  }

  static AdminOutcome.Builder toProto(BackupOutcome outcome) {
    return switch (outcome) {
      case BackupOutcome.NotWritten none -> refused(none.reason(), none.detail());
      case BackupOutcome.Written written ->
          doneWithSize("backup", written.index(), written.bytes());
    };
  }

  static AdminOutcome.Builder toActivationOutcome(Outcome<Boolean> outcome) {
    return outcome.fold(
        hasWaited ->
            done(hasWaited ? "the group is now active" : "the group was not waiting")
                .setActivated(hasWaited),
        refusal ->
            switch (refusal) {
              case Refusal.Invalid invalid -> refused("WRONG_CLOCK", invalid.detail());
              case Refusal.NotLeader _ -> refused("NOT_LEADER", "this node does not lead");
              default -> refused("NOT_READY", "the group cannot be activated now: " + refusal);
            },
        reason -> unknown(reason + ": repeat the command"));
  }

  private static AdminOutcome.Builder doneWithSize(String what, long index, long bytes) {
    return done("a " + what + " of " + bytes + " bytes, up to index " + index)
        .setIndex(index)
        .setBytes(bytes);
  }

  static AdminOutcome.Builder done(String message) {
    return AdminOutcome.newBuilder().setKind(AdminOutcome.Kind.DONE).setMessage(message);
  }

  static AdminOutcome.Builder refused(Object reason, String message) {
    return AdminOutcome.newBuilder()
        .setKind(AdminOutcome.Kind.REFUSED)
        .setReason(reason.toString())
        .setMessage(message);
  }

  private static AdminOutcome.Builder unknown(String message) {
    return AdminOutcome.newBuilder().setKind(AdminOutcome.Kind.UNKNOWN).setMessage(message);
  }

  static CatchUpView toProto(CatchUp now) {
    return CatchUpView.newBuilder()
        .setId(now.id().value())
        .setBytes(now.bytes())
        .setLagEntries(now.lagEntries())
        .setBytesPerSecond(now.bytesPerSecond())
        .build();
  }
}
