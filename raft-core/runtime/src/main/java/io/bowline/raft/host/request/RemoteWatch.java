package io.bowline.raft.host.request;

import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.request.Query;
import io.bowline.raft.runtime.request.ReplyBuffer;
import io.bowline.raft.runtime.request.ViewCall;
import io.bowline.raft.runtime.request.WatchRegistry;
import io.bowline.raft.watch.WatchProtocol;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/// A client's registered watch. After a signal it repeats the query, and sends a ready reply with
/// the notice. If the read fails in any way, the client gets a plain notice, and learns the reason
/// from its own read.
final class RemoteWatch {
  final WatchRegistry.Recheck recheck;
  private final NodeRuntime runtime;
  private final ClientRequestBatch.Decoder decoder;
  private final long timeoutNanos;
  private final ReplyBuffer replies;
  private final WatchProtocol.Request request;

  RemoteWatch(
      NodeRuntime runtime,
      ClientRequestBatch.Decoder decoder,
      ClientRequestBatch.Limits limits,
      ReplyBuffer replies,
      WatchProtocol.Request request) {
    this.runtime = runtime;
    this.decoder = decoder;
    this.timeoutNanos = limits.proposalTimeout().toNanos();
    this.replies = replies;
    this.request = request;
    this.recheck = new WatchRegistry.Recheck(request.query(), this::startRead);
  }

  private void startRead(long nowNanos) {
    ReadMode local = new ReadMode.AtLeast(Objects.requireNonNull(runtime.bootstrapId()), 0);
    if (runtime.read(List.of(new Read(local, nowNanos + timeoutNanos)), false) != null) {
      sendPlainNotice();
    }
  }

  private void sendPlainNotice() {
    runtime.watches().onDequeued(recheck);
    runtime.watches().release(replies.connection(), request.topic());
  }

  private final class Read extends Query {
    private final Callable<Payload> call = decoder.prepare(request.query(), request);

    Read(ReadMode mode, long deadlineNanos) {
      super(mode, request.query().length(), deadlineNanos, replies);
      this.isWatch = true;
    }

    @Override
    protected @Nullable ViewCall<?, ?> view() {
      return call instanceof ViewCall<?, ?> view ? view : null;
    }

    @Override
    protected void onStarted() {
      runtime.watches().onDequeued(recheck);
    }

    @Override
    protected boolean isAbandoned(long nowNanos) {
      return replies.connection().hasEnded();
    }

    @Override
    protected Answer run(long lastApplied) {
      try {
        if (replies.checkCapacity() == null) {
          Payload reply = call.call();
          return reply.equals(WatchProtocol.REGISTERED)
              ? new Answer(() -> {}, 0)
              : new Answer(() -> sendReply(reply, lastApplied), reply.length());
        }
      } catch (Exception | Error e) {
        // This reports a damaged database, and rethrows a fatal error.
        var _ = UserCodeRefusals.queryFailure(runtime, e);
      }
      return new Answer(RemoteWatch.this::sendPlainNotice, 0);
    }

    private void sendReply(Payload reply, long index) {
      ClientReply.Done notice =
          WatchProtocol.notice(
              request.topic(), new WatchProtocol.Answer(request.query(), index, reply));
      if (replies.checkReplySize(notice.reply().length()) != null) {
        sendPlainNotice();
      } else {
        runtime.watches().releaseSilently(replies.connection(), request.topic());
        replies.add(notice);
      }
    }

    @Override
    protected void refused(Refusal refusal) {
      sendPlainNotice();
    }
  }
}
