package io.bowline.raft.grpc.internal.admin;

import com.google.protobuf.UnsafeByteOperations;
import io.bowline.raft.RaftAdmin;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AppliedEntriesView;
import io.bowline.raft.grpc.proto.ReadAppliedRequest;
import io.bowline.raft.model.AppliedEntries;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/** Answers the archivers' requests for applied entries, a few at a time. Thread-safe. */
final class AppliedEntrySender {
  private static final int MAX_REPLIES = 16;

  /** A reply holds a permit, and so its memory is bounded, until it has left this host. */
  private final Semaphore replies = new Semaphore(MAX_REPLIES);

  void send(RaftAdmin admin, ReadAppliedRequest request, AdminReplyStream stream) {
    FoundingId expected =
        request.getBootstrapId().isEmpty() ? null : FoundingId.parse(request.getBootstrapId());
    if (!replies.tryAcquire()) {
      stream.finish(
          AdminCodec.refused(
              "OVERLOADED", "the node is sending entries for " + MAX_REPLIES + " other requests"));
      return;
    }
    CompletableFuture<Outcome<AppliedEntries>> read;
    try {
      read = admin.readApplied(expected, request.getFirstIndex());
    } catch (RuntimeException | Error e) {
      replies.release();
      throw e;
    }
    var unusedRelease = read.runAfterBoth(stream.closed(), replies::release);
    var unusedReply = read.thenApply(AppliedEntrySender::toProto).thenAccept(stream::finish);
  }

  private static AdminOutcome.Builder toProto(Outcome<AppliedEntries> outcome) {
    if (outcome instanceof Outcome.Committed<AppliedEntries> done) {
      AppliedEntries reply = done.reply();
      ByteBuffer frames = ByteBuffer.allocate(Math.toIntExact(reply.entries().byteLength()));
      reply.entries().writeTo(frames::put);
      return AdminCodec.done("")
          .setIndex(done.index())
          .setAppliedEntries(
              AppliedEntriesView.newBuilder()
                  .setBootstrapId(done.founding().toString())
                  .setClockMillis(reply.clockMillis())
                  .setReplicatedNanos(reply.replicatedTime())
                  .setFrames(UnsafeByteOperations.unsafeWrap(frames.array())));
    }
    Refusal refusal = ((Outcome.NotCommitted<AppliedEntries>) outcome).refusal();
    if (refusal instanceof Refusal.OtherFounding other) {
      return AdminCodec.refused(
          "OTHER_BOOTSTRAP_ID",
          "the group has the bootstrap ID " + other.here() + ", not " + other.asked());
    }
    return AdminCodec.refused(
        "NOT_SERVING", refusal instanceof Refusal.Unconfirmed why ? why.detail() : "" + refusal);
  }
}
