package io.bowline.raft.grpc.internal.admin;

import com.google.protobuf.UnsafeByteOperations;
import io.bowline.raft.RaftAdmin;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AppliedEntriesView;
import io.bowline.raft.grpc.proto.ReadAppliedRequest;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.AppliedEntries;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Answers the archivers' requests for applied entries. It sends only a few replies at a time,
/// which bounds their memory. The other requests wait, and the limit on streams bounds their
/// number.
///
/// Owned by the admin service's thread.
final class AppliedEntrySender {
  private static final int MAX_REPLIES = 16;

  private record Request(
      RaftAdmin admin, @Nullable FoundingId expected, long firstIndex, AdminReplyStream stream) {}

  private final long startId = new SecureRandom().nextLong();
  private final Executor thread;
  private final Queue<Request> waiting = new ArrayDeque<>();

  /// The replies that are being read, or have not left this host yet.
  private int replies;

  AppliedEntrySender(Executor thread) {
    this.thread = thread;
  }

  void send(RaftAdmin admin, ReadAppliedRequest read, AdminReplyStream stream) {
    FoundingId expected =
        read.getBootstrapId().isEmpty() ? null : FoundingId.parse(read.getBootstrapId());
    if (read.hasArchivedUntilMillis()) {
      admin.reportArchived(Instant.ofEpochMilli(read.getArchivedUntilMillis()));
    }
    waiting.removeIf(request -> request.stream().closed().isDone());
    waiting.add(new Request(admin, expected, read.getFirstIndex(), stream));
    startReplies();
  }

  private void startReplies() {
    while (replies < MAX_REPLIES && !waiting.isEmpty()) {
      Request next = waiting.remove();
      try {
        var read = next.admin().readApplied(next.expected(), next.firstIndex());
        replies++;
        var _ = read.runAfterBothAsync(next.stream().closed(), this::onReplyEnded, thread);
        var _ = read.thenApply(this::toProto).thenAccept(next.stream()::finish);
      } catch (IllegalArgumentException e) {
        next.stream().finish(AdminCodec.refused("INVALID", String.valueOf(e.getMessage())));
      }
    }
  }

  private void onReplyEnded() {
    replies--;
    startReplies();
  }

  private AdminOutcome.Builder toProto(Outcome<AppliedEntries> outcome) {
    if (outcome instanceof Outcome.Committed<AppliedEntries> done) {
      AppliedEntries reply = done.reply();
      ByteBuffer frames = ByteBuffer.allocate(Math.toIntExact(reply.entries().byteLength()));
      reply.entries().writeTo(frames::put);
      return AdminCodec.done("")
          .setIndex(done.index())
          .setAppliedEntries(
              AppliedEntriesView.newBuilder()
                  .setBootstrapId(done.founding().toString())
                  .setStartId(startId)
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
