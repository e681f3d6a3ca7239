package io.bowline.raft.grpc.internal.client;

import io.bowline.raft.grpc.internal.limit.AcceptedStream;
import io.bowline.raft.grpc.internal.limit.StreamAdmission;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.net.StreamSendBuffer;
import io.bowline.raft.grpc.internal.peer.TransportContext;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.wire.ClientRequestCodec;
import io.bowline.raft.grpc.internal.wire.EncodedBatch;
import io.bowline.raft.grpc.internal.wire.HelloValidator;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.OutgoingProtobuf;
import io.bowline.raft.grpc.internal.wire.RpcMethods;
import io.bowline.raft.grpc.proto.ClientHello;
import io.bowline.raft.grpc.proto.ReplyBatch;
import io.bowline.raft.grpc.proto.ServerHello;
import io.bowline.raft.logging.BuildVersion;
import io.bowline.raft.protocol.Frame;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The server side of a client stream. It answers the hello, and passes later messages to a
/// [LaneDemultiplexer] if the client asked to share the stream, or else to one [ClientService].
///
/// gRPC callbacks run on the connection's event loop.
public final class InboundClientStream extends ServerCall.Listener<byte[]>
    implements ClientService.Call {
  private final TransportContext context;
  private final ServerCall<byte[], OutgoingMessage> call;
  private final AcceptedStream inbound;

  // After the hello, exactly one of these is set.
  private @Nullable ClientService single;
  private @Nullable LaneDemultiplexer shared;

  private boolean ended;

  private InboundClientStream(
      TransportContext context, ServerCall<byte[], OutgoingMessage> call, AcceptedStream inbound) {
    this.context = context;
    this.call = call;
    this.inbound = inbound;
  }

  public static ServerServiceDefinition define(
      TransportContext context, StreamAdmission admission) {
    return ServerServiceDefinition.builder(RpcMethods.CLIENT)
        .addMethod(
            RpcMethods.serverMethod(RpcMethods.CLIENT, RpcMethods.REQUESTS),
            admission.guard(
                AccessControl.Endpoint.CLIENT,
                (call, _, inbound) -> {
                  InboundClientStream stream = new InboundClientStream(context, call, inbound);
                  inbound.setCloseHandler(reason -> stream.end(Status.FAILED_PRECONDITION, reason));
                  call.sendHeaders(new Metadata());
                  call.setOnReadyThreshold(StreamSendBuffer.READY_THRESHOLD_BYTES);
                  call.request(1);
                  return stream;
                }))
        .build();
  }

  @Override
  public void onMessage(byte[] bytes) {
    if (ended) {
      return;
    }
    try {
      if (shared != null) {
        shared.onMessage(bytes);
      } else if (single != null) {
        single.onBatch(EncodedBatch.of(bytes));
      } else {
        handleHello(bytes);
      }
    } catch (IOException | RuntimeException | Error e) {
      onFailure(e);
    }
  }

  private void handleHello(byte[] bytes) throws IOException {
    ClientRequestCodec.Received received = ClientRequestCodec.decode(bytes);
    ClientHello hello = received.hello();
    if (hello == null) {
      throw new IOException("received requests before the client's hello (handshake message)");
    } else if (hello.getShared() && !received.requests().isEmpty()) {
      throw new IOException("received requests outside a lane of a shared stream");
    } else if (hello.getProtocol() != HelloValidator.PROTOCOL) {
      warnAndEnd(
          "refused a client",
          Status.FAILED_PRECONDITION,
          "the client uses protocol "
              + hello.getProtocol()
              + ", but "
              + context.local.node()
              + " uses "
              + HelloValidator.PROTOCOL
              + ": run compatible versions");
    } else if (inbound.onHello()) {
      ReplyBatch answer =
          ReplyBatch.newBuilder()
              .setHello(
                  ServerHello.newBuilder()
                      .setProtocol(HelloValidator.PROTOCOL)
                      .setRelease(BuildVersion.NUMBER)
                      .setCluster(context.local.cluster().value())
                      .setNode(context.local.node().value())
                      .setMaxRequestBytes(Frame.MAX_PAYLOAD_BYTES)
                      .setShared(hello.getShared())
                      .setReadFirstRequests(hello.getShared()))
              .build();
      call.sendMessage(new OutgoingProtobuf(answer));
      if (hello.getShared()) {
        shared = new LaneDemultiplexer(context, call, inbound, answer, this::onFailure);
        shared.start(hello);
      } else {
        single = new ClientService(context, this, inbound, hello);
        single.onRequests(received, bytes.length);
      }
    }
  }

  private void onFailure(Throwable why) {
    if (why instanceof IOException) {
      warnAndEnd(
          "invalid message from a client",
          Status.INVALID_ARGUMENT,
          NetworkInputChecks.sanitize(why));
    } else {
      warnAndEnd(
          "a client's stream failed", Status.INTERNAL, NetworkInputChecks.sanitize(why.toString()));
    }
  }

  private void warnAndEnd(String event, Status status, String reason) {
    context.warnings.warnUntrusted(event, inbound.connection.origin().name, reason);
    end(status, reason);
  }

  private void end(Status status, String reason) {
    if (ended) {
      return;
    }
    ended = true;
    if (single != null) {
      single.end(status, reason);
      return;
    }
    if (shared != null) {
      shared.stop();
    }
    close(status.withDescription(reason));
  }

  @Override
  public void onReady() {
    if (shared != null) {
      shared.onReady();
    } else if (single != null) {
      single.onReady();
    }
  }

  @Override
  public void onHalfClose() {
    if (single != null) {
      single.onHalfClose();
    } else {
      end(Status.OK, "closed by the client");
    }
  }

  @Override
  public void onCancel() {
    ended = true;
    if (shared != null) {
      shared.onClosed();
    } else if (single != null) {
      single.onClosed();
    }
  }

  @Override
  public void onComplete() {
    onCancel();
  }

  @Override
  public void requestNext() {
    call.request(1);
  }

  @Override
  public boolean isReady() {
    return call.isReady();
  }

  @Override
  public void sendMessage(OutgoingMessage batch) {
    call.sendMessage(batch);
  }

  @Override
  public void close(Status status) {
    call.close(status, new Metadata());
  }
}
