package io.bowline.raft.grpc.internal.client;

import com.google.common.hash.Hashing;
import io.bowline.raft.grpc.Caller;
import io.bowline.raft.grpc.internal.limit.AcceptedStream;
import io.bowline.raft.grpc.internal.limit.ConnectionAccount;
import io.bowline.raft.grpc.internal.limit.ResourcePool;
import io.bowline.raft.grpc.internal.limit.StreamAdmission;
import io.bowline.raft.grpc.internal.limit.TransportLimits;
import io.bowline.raft.grpc.internal.net.InputBounds;
import io.bowline.raft.grpc.internal.net.StreamSendBuffer;
import io.bowline.raft.grpc.internal.peer.TransportContext;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.wire.ClientReplyCodec;
import io.bowline.raft.grpc.internal.wire.ClientRequestCodec;
import io.bowline.raft.grpc.internal.wire.HelloValidator;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.OutgoingProtobuf;
import io.bowline.raft.grpc.internal.wire.RpcMethods;
import io.bowline.raft.grpc.proto.ClientHello;
import io.bowline.raft.grpc.proto.ReplyBatch;
import io.bowline.raft.grpc.proto.ServerHello;
import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.ClientRequest;
import io.bowline.raft.model.Frame;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SessionOpening;
import io.bowline.raft.transport.Greetings;
import io.bowline.raft.transport.TransportHandler.ReplySink;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The server side of one client's stream. It receives batches of requests and sends batches of
 * replies in any order. If the client stops reading replies, this class stops reading requests,
 * which bounds memory use.
 *
 * <p>gRPC callbacks run on the connection's event loop. Replies may be sent from any thread.
 */
public final class ClientService extends ServerCall.Listener<byte[]>
    implements ReplySink, StreamSendBuffer.Exit<ClientReply> {
  private final TransportContext context;
  private final ServerCall<byte[], OutgoingMessage> call;

  private final StreamSendBuffer<ClientReply> outbox;
  private final Greetings greetings;
  private final AcceptedStream inbound;
  private final RequestFlowControl intake;
  private final ConnectionAccount.UnsentBytes unsent;
  private boolean greeted;
  private volatile int maxReplyBytes;

  private ClientService(
      TransportContext context, ServerCall<byte[], OutgoingMessage> call, AcceptedStream inbound) {
    this.inbound = inbound;
    this.context = context;
    this.call = call;
    this.greetings = new Greetings(context.gate.isPlaintext() ? "" : sessionName(inbound.caller));
    this.outbox =
        new StreamSendBuffer<>(
            Long.MAX_VALUE, TransportLimits.BATCH_BYTES, ClientReplyCodec::byteLength, this);
    this.intake =
        new RequestFlowControl(
            inbound, context.limits, this::handOver, () -> call.request(1), outbox::queuedBytes);
    this.unsent = inbound.visit.account().newUnsentBytes();
  }

  /** Returns the owner name of a caller's sessions, hashed if it is not a valid session name. */
  private static String sessionName(Caller caller) {
    String plain = caller.role().name().toLowerCase(Locale.ROOT) + "/" + caller.name();
    return SessionOpening.isName(plain)
        ? plain
        : "#" + Hashing.sha256().hashString(plain, StandardCharsets.UTF_8);
  }

  public static ServerServiceDefinition define(
      TransportContext context, StreamAdmission admission) {
    return ServerServiceDefinition.builder(RpcMethods.CLIENT)
        .addMethod(
            RpcMethods.served(RpcMethods.CLIENT, RpcMethods.REQUESTS),
            admission.guard(
                AccessControl.Door.CLIENT,
                (call, headers, inbound) -> {
                  ClientService service = new ClientService(context, call, inbound);
                  inbound.endsBy(reason -> service.end(Status.FAILED_PRECONDITION, reason));
                  call.sendHeaders(new Metadata());
                  call.setOnReadyThreshold(StreamSendBuffer.READY_BYTES);
                  call.request(1);
                  return service;
                }))
        .build();
  }

  @Override
  public void onMessage(byte[] bytes) {
    try {
      ClientRequestCodec.Received received = ClientRequestCodec.decode(bytes);
      ClientHello hello = received.hello();
      if (greeted == (hello != null)) {
        throw new IOException(greeted ? "duplicate hello" : "received requests before the hello");
      }
      if (hello == null || greet(hello)) {
        intake.came(received, bytes.length);
      }
    } catch (IOException e) {
      String reason = InputBounds.text(e);
      warn("invalid message from a client", reason);
      end(Status.INVALID_ARGUMENT, reason);
    } catch (RuntimeException | Error e) {
      failed(e);
    }
  }

  private void warn(String event, String reason) {
    context.warnings.warnInSum(event, inbound.visit.origin().name, reason);
  }

  private void handOver(List<ClientRequest> requests) {
    try {
      List<ClientRequest> allowed = context.gate.allowsAllGroups() ? requests : allowed(requests);
      if (!allowed.isEmpty()) {
        context.handler.requests(allowed, this);
      }
    } catch (RuntimeException | Error e) {
      failed(e);
    }
  }

  /**
   * Returns the authorized requests and refuses the rest. Unauthorized requests never reach the
   * host, whether or not it serves their group.
   */
  private List<ClientRequest> allowed(List<ClientRequest> requests) {
    List<ClientRequest> allowed = new ArrayList<>(requests.size());
    List<ClientReply> refused = new ArrayList<>(0);
    for (ClientRequest request : requests) {
      boolean isKnown =
          greetings.told(request.group()) != null && !(request instanceof ClientRequest.Greet);
      String why = isKnown ? null : context.gate.forbids(inbound.caller, request.group());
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

  /** Closes this stream after an unexpected exception. Other streams are unaffected. */
  @Override
  public void failed(Throwable why) {
    String reason = InputBounds.text(why.toString());
    warn("a client's stream failed", reason);
    if (!outbox.abandon(() -> close(Status.INTERNAL, reason))) {
      close(Status.INTERNAL, reason);
    }
  }

  private void close(Status status, String reason) {
    try {
      call.close(status.withDescription(reason), new Metadata());
    } catch (IllegalStateException closed) {
      outbox.close();
    }
  }

  /** Validates and answers the client's hello. Returns false if the stream was closed instead. */
  private boolean greet(ClientHello hello) {
    if (hello.getProtocol() != HelloValidator.PROTOCOL) {
      String reason =
          "the client uses protocol "
              + hello.getProtocol()
              + ", but "
              + context.local.node()
              + " uses "
              + HelloValidator.PROTOCOL
              + ": run compatible versions";
      warn("refused a client", reason);
      end(Status.FAILED_PRECONDITION, reason);
      return false;
    }
    if (!inbound.greeted()) {
      return false;
    }
    maxReplyBytes = hello.getMaxReplyBytes();
    greeted = true;
    call.sendMessage( // Safe to bypass the send buffer, because no replies exist yet.
        new OutgoingProtobuf(
            ReplyBatch.newBuilder()
                .setHello(
                    ServerHello.newBuilder()
                        .setProtocol(HelloValidator.PROTOCOL)
                        .setCluster(context.local.cluster().value())
                        .setNode(context.local.node().value())
                        .setMaxRequestBytes(Frame.MAX_PAYLOAD_BYTES))
                .build()));
    return true;
  }

  private void end(Status status, String reason) {
    intake.end();
    outbox.abandon(() -> close(status, reason));
  }

  @Override
  public @Nullable Refusal noRoom() {
    long queued = outbox.queuedBytes();
    if (queued >= context.limits.clientReplyBytes()) {
      return new Refusal.Overloaded(
          "unread bytes of this client", context.limits.clientReplyBytes(), queued);
    }
    ResourcePool pool = context.admission.clients;
    return inbound.visit.account().exceedsUnsentShare()
        ? new Refusal.Overloaded(
            "unread bytes of all clients", pool.maxUnsentBytes(), pool.unsentBytes())
        : null;
  }

  @Override
  public Greetings greetings() {
    return greetings;
  }

  @Override
  public void reply(List<ClientReply> replies) {
    outbox.add(withinLimit(replies));
    unsent.onQueued(outbox.queuedBytes());
    int served = 0;
    int refused = 0;
    for (ClientReply reply : replies) {
      if (reply instanceof ClientReply.Refused) {
        refused++;
      } else if (!(reply instanceof ClientReply.Members)) {
        served++;
      }
    }
    intake.answered(served, refused);
  }

  /**
   * Replaces replies above the client's size limit with {@code Unknown}. Their requests were
   * executed, but sending them would break the stream.
   */
  private List<ClientReply> withinLimit(List<ClientReply> replies) {
    int limit = maxReplyBytes;
    for (ClientReply reply : replies) {
      if (reply instanceof ClientReply.Done done && done.reply().length() > limit) {
        List<ClientReply> cut = new ArrayList<>(replies);
        cut.replaceAll(r -> withinLimit(r, limit));
        return cut;
      }
    }
    return replies;
  }

  private static ClientReply withinLimit(ClientReply reply, int limit) {
    return reply instanceof ClientReply.Done done && done.reply().length() > limit
        ? new ClientReply.Unknown(
            reply.id(),
            "completed at index "
                + done.index()
                + ", but the reply of "
                + done.reply().length()
                + " bytes is over the client's limit of "
                + limit
                + ": raise maxReplyBytes")
        : reply;
  }

  @Override
  public boolean isReady() {
    return call.isReady();
  }

  @Override
  public void transmit(List<ClientReply> batch) {
    OutgoingMessage message = ClientReplyCodec.encode(batch);
    unsent.onTransmitted(message.available(), outbox.queuedBytes());
    call.sendMessage(message);
    intake.answered(0, 0);
  }

  @Override
  public void onReady() {
    unsent.onFlushed(outbox.queuedBytes());
    outbox.drain();
  }

  @Override
  public void onHalfClose() {
    outbox.finish(() -> call.close(Status.OK, new Metadata()));
  }

  @Override
  public void onCancel() {
    intake.end();
    unsent.release();
    greetings.end();
    outbox.close();
  }

  @Override
  public void onComplete() {
    onCancel();
  }
}
