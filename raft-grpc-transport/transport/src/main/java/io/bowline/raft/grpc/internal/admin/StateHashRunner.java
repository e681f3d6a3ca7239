package io.bowline.raft.grpc.internal.admin;

import io.bowline.raft.RaftAdmin;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminReply;
import io.bowline.raft.grpc.proto.StateHashView;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.StateHash;
import java.util.concurrent.CompletableFuture;

/// Hashes a replica's state for an operator, and streams the progress.
final class StateHashRunner {
  private StateHashRunner() {}

  static CompletableFuture<AdminOutcome.Builder> run(
      RaftAdmin admin, long afterIndex, AdminReplyStream stream) {
    CompletableFuture<Outcome<StateHash>> call =
        admin.hashState(
            afterIndex, bytes -> stream.offer(AdminReply.newBuilder().setHashedBytes(bytes)));
    stream.onEnd(() -> call.cancel(false));
    stream.offer(AdminReply.newBuilder().setHashedBytes(0));
    return call.thenApply(StateHashRunner::toProto);
  }

  private static AdminOutcome.Builder toProto(Outcome<StateHash> outcome) {
    if (outcome instanceof Outcome.Committed<StateHash> done) {
      return AdminCodec.done("hashed the state at index " + done.index())
          .setIndex(done.index())
          .setStateHash(
              StateHashView.newBuilder()
                  .setBootstrapId(done.founding().toString())
                  .setVersion(done.reply().version())
                  .setSha256(done.reply().sha256()));
    }
    Refusal refusal = ((Outcome.NotCommitted<StateHash>) outcome).refusal();
    return AdminCodec.refused(
        reasonOf(refusal),
        refusal instanceof Refusal.Invalid invalid ? invalid.detail() : "" + refusal);
  }

  private static String reasonOf(Refusal refusal) {
    if (refusal.equals(StateHash.NOT_COMPARABLE)) {
      return "NOT_COMPARABLE";
    }
    return refusal.equals(StateHash.IN_PROGRESS) ? "HASH_IN_PROGRESS" : "NOT_HASHED";
  }
}
