package io.bowline.raft.grpc.internal.client;

import com.google.common.hash.Hashing;
import io.bowline.raft.grpc.Caller;
import io.bowline.raft.grpc.internal.limit.AcceptedStream;
import io.bowline.raft.grpc.internal.limit.ConnectionMemoryAccount;
import io.bowline.raft.grpc.internal.limit.ConnectionResourcePool;
import io.bowline.raft.grpc.internal.limit.TransportLimits;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.net.StreamSendBuffer;
import io.bowline.raft.grpc.internal.peer.TransportContext;
import io.bowline.raft.grpc.internal.wire.ClientReplyCodec;
import io.bowline.raft.grpc.internal.wire.ClientRequestCodec;
import io.bowline.raft.grpc.internal.wire.EncodedBatch;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.proto.ClientHello;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Submitter;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.SessionOpening;
import io.bowline.raft.transport.ClientHandshakes;
import io.bowline.raft.transport.TransportHandler.ReplySink;
import io.grpc.Status;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// The server side of one client's stream or lane. It receives batches of requests and sends
/// batches of replies in any order. If the client stops reading replies, this class stops reading
/// requests, which bounds memory use.
///
/// gRPC callbacks run on the connection's event loop. Replies may be sent from any thread.
final class ClientService implements ReplySink, StreamSendBuffer.Sink<ClientReply> {
  /// Carries the batches of one client: a whole gRPC stream, or one lane of a shared stream.
  interface Call {
    /// Asks for the next batch. Runs on the connection's event loop.
    void requestNext();

    boolean isReady();

    void sendMessage(OutgoingMessage batch);

    void close(Status status);
  }

  private final TransportContext context;
  private final Call call;

  private final StreamSendBuffer<ClientReply> sendBuffer;
  private final ClientHandshakes handshakes;
  private final AcceptedStream inbound;
  private final RequestFlowControl flowControl;
  private final ConnectionMemoryAccount.UnsentBytes unsent;
  private final int maxReplyBytes;

  ClientService(TransportContext context, Call call, AcceptedStream inbound, ClientHello hello) {
    this.maxReplyBytes = hello.getMaxReplyBytes();
    this.inbound = inbound;
    this.context = context;
    this.call = call;
    this.handshakes =
        context.accessControl.isPlaintext()
            ? new ClientHandshakes()
            : new ClientHandshakes(sessionName(inbound.caller), submitter(inbound.caller));
    this.sendBuffer =
        new StreamSendBuffer<>(
            Long.MAX_VALUE, TransportLimits.BATCH_BYTES, ClientReplyCodec::byteLength, this);
    this.flowControl =
        new RequestFlowControl(
            inbound,
            context.limits,
            this::deliverToHost,
            call::requestNext,
            sendBuffer::queuedBytes);
    this.unsent = inbound.connection.account().newUnsentBytes();
  }

  /// Returns the name that identifies the caller as the owner of its client sessions: `role/name`,
  /// or a hash of that text if a session cannot store it as a name.
  private static String sessionName(Caller caller) {
    String plain = caller.role().name().toLowerCase(Locale.ROOT) + "/" + caller.name();
    return SessionOpening.isName(plain)
        ? plain
        : "#" + Hashing.sha256().hashString(plain, StandardCharsets.UTF_8);
  }

  private static Submitter submitter(Caller caller) {
    return new Submitter(
        caller.role() == Caller.Role.NODE ? Submitter.Role.MEMBER : Submitter.Role.CLIENT,
        caller.name());
  }

  /// Handles a batch that follows the hello. Throws IOException if it is malformed.
  void onBatch(EncodedBatch batch) throws IOException {
    ClientRequestCodec.Received received = ClientRequestCodec.decode(batch);
    if (received.hello() != null) {
      throw new IOException("the client sent a duplicate hello (handshake message)");
    }
    onRequests(received, batch.length());
  }

  void onRequests(ClientRequestCodec.Received received, int bytes) {
    flowControl.onMessage(received, bytes);
  }

  /// Refuses the requests that wait in a paused lane while the host is short of memory for them.
  /// Each lane's window is bounded, but their sum is not, and pausing the shared connection would
  /// stop healthy groups too. A client that does not read its replies gets no further ones.
  void shedWaitingRequests() {
    boolean refusedSome = true;
    while (refusedSome) {
      Refusal full = inbound.connection.account().checkWaitingShare();
      refusedSome =
          full != null
              && checkCapacity() == null
              && flowControl.refuseWaiting(requests -> refuseAll(requests, full));
    }
  }

  private void refuseAll(List<ClientRequest> requests, Refusal refusal) {
    reply(
        requests.stream()
            .<ClientReply>map(request -> new ClientReply.Refused(request.id(), refusal, null, null))
            .toList());
  }

  private void warn(String event, String reason) {
    context.warnings.warnUntrusted(event, inbound.connection.origin().name, reason);
  }

  private void deliverToHost(List<ClientRequest> requests) {
    try {
      List<ClientRequest> allowed =
          context.accessControl.allowsAllGroups() ? requests : filterAuthorized(requests);
      if (!allowed.isEmpty()) {
        context.handler.requests(allowed, this);
      }
    } catch (RuntimeException | Error e) {
      onFailure(e);
    }
  }

  /// Returns the authorized requests and refuses the rest. Unauthorized requests never reach the
  /// host, whether or not it serves their group.
  private List<ClientRequest> filterAuthorized(List<ClientRequest> requests) {
    List<ClientRequest> allowed = new ArrayList<>(requests.size());
    List<ClientReply> refused = new ArrayList<>(0);
    for (ClientRequest request : requests) {
      boolean isKnown =
          handshakes.bootstrapId(request.group()) != null
              && !(request instanceof ClientRequest.Greet);
      String why =
          isKnown ? null : context.accessControl.denialReason(inbound.caller, request.group());
      if (why == null) {
        allowed.add(request);
      } else {
        warn("refused a client", why);
        refused.add(new ClientReply.Refused(request.id(), new Refusal.NotServed(why), null, null));
      }
    }
    if (!refused.isEmpty()) {
      reply(refused);
    }
    return allowed;
  }

  /// Closes this stream after an unexpected exception. Other streams are unaffected.
  @Override
  public void onFailure(Throwable why) {
    String reason = NetworkInputChecks.sanitize(why.toString());
    warn("a client's stream failed", reason);
    if (!sendBuffer.abandon(() -> close(Status.INTERNAL, reason))) {
      close(Status.INTERNAL, reason);
    }
  }

  private void close(Status status, String reason) {
    try {
      call.close(status.withDescription(reason));
    } catch (IllegalStateException _) {
      // The call is already closed.
      sendBuffer.close();
    }
  }

  void end(Status status, String reason) {
    flowControl.end();
    sendBuffer.abandon(() -> close(status, reason));
  }

  @Override
  public @Nullable Refusal checkCapacity() {
    long queued = sendBuffer.queuedBytes();
    if (queued >= context.limits.clientReplyBytes()) {
      return new Refusal.Overloaded(
          "unread bytes of this client", context.limits.clientReplyBytes(), queued);
    }
    ConnectionResourcePool pool = context.admission.clients;
    return inbound.connection.account().exceedsUnsentShare()
        ? new Refusal.Overloaded(
            "unread bytes of all clients", pool.maxUnsentBytes(), pool.unsentBytes())
        : null;
  }

  @Override
  public @Nullable Refusal checkReplySize(int bytes) {
    return bytes > maxReplyBytes
        ? new Refusal.Invalid(describeOversized(bytes, maxReplyBytes))
        : null;
  }

  private static String describeOversized(int bytes, int limit) {
    return "the reply of "
        + bytes
        + " bytes is over the client's limit of "
        + limit
        + ": return less, or raise GrpcClientTransport.Builder.maxReplyBytes. Instead of RaftNode.openClient(), pass such a transport to RaftNode.clientBuilder().transport";
  }

  @Override
  public ClientHandshakes handshakes() {
    return handshakes;
  }

  @Override
  public void reply(List<ClientReply> replies) {
    sendBuffer.add(replaceOversized(replies));
    unsent.onQueued(sendBuffer.queuedBytes());
    int served = 0;
    int refused = 0;
    for (ClientReply reply : replies) {
      if (reply instanceof ClientReply.Refused) {
        refused++;
      } else if (!reply.isUnsolicited()) {
        served++;
      }
    }
    flowControl.onReplies(served, refused);
  }

  /// Replaces each reply that exceeds the client's size limit with an `Unknown` outcome. The
  /// request was executed, but its real reply would make the client fail the whole stream.
  private List<ClientReply> replaceOversized(List<ClientReply> replies) {
    int limit = maxReplyBytes;
    for (ClientReply reply : replies) {
      if (reply instanceof ClientReply.Done done && done.reply().length() > limit) {
        List<ClientReply> cut = new ArrayList<>(replies);
        cut.replaceAll(r -> replaceOversized(r, limit));
        return cut;
      }
    }
    return replies;
  }

  private static ClientReply replaceOversized(ClientReply reply, int limit) {
    return reply instanceof ClientReply.Done done && done.reply().length() > limit
        ? new ClientReply.Unknown(
            reply.id(),
            ClientReply.Unknown.OVERSIZED_REPLY_PREFIX
                + done.index()
                + ", but "
                + describeOversized(done.reply().length(), limit),
            true)
        : reply;
  }

  @Override
  public boolean isReady() {
    return call.isReady();
  }

  @Override
  public void transmit(List<ClientReply> batch) {
    OutgoingMessage message = ClientReplyCodec.encode(batch);
    unsent.onTransmitted(message.available(), sendBuffer.queuedBytes());
    call.sendMessage(message);
    flowControl.onReplies(0, 0);
  }

  void onReady() {
    unsent.onFlushed(sendBuffer.queuedBytes());
    sendBuffer.drain();
  }

  void onHalfClose() {
    sendBuffer.finish(() -> call.close(Status.OK));
  }

  void onClosed() {
    flowControl.end();
    unsent.release();
    handshakes.end();
    sendBuffer.close();
  }
}
