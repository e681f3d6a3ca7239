package io.bowline.raft.grpc;

import io.bowline.raft.grpc.internal.admin.BackupSender;
import io.bowline.raft.grpc.internal.net.HostPort;
import io.bowline.raft.grpc.internal.net.InputBounds;
import io.bowline.raft.grpc.internal.peer.GrpcChannels;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.wire.RpcMethods;
import io.bowline.raft.grpc.proto.AdminReply;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.grpc.proto.HostView;
import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An operator's way to the {@link io.bowline.raft.RaftAdmin} of nodes that {@linkplain
 * GrpcTransport#serveAdmin serve it}. Requests and replies are those of {@code admin.proto}. It
 * asks the one node that is named, once, and blocks. Safe from any thread; a node takes 16 calls at
 * a time from it.
 */
public final class GrpcAdmin implements AutoCloseable {
  private static final MethodDescriptor<AdminRequest, AdminReply> ASK =
      MethodDescriptor.newBuilder(
              ProtoUtils.marshaller(AdminRequest.getDefaultInstance()),
              ProtoUtils.marshaller(AdminReply.getDefaultInstance()))
          .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
          .setFullMethodName(
              MethodDescriptor.generateFullMethodName(RpcMethods.ADMIN, RpcMethods.ASK))
          .build();

  /** Takes the replies before the last one: events, progress, the parts of a backup. */
  @FunctionalInterface
  public interface Receiver {
    /**
     * On the caller's thread; the next is not read before it returns. What it throws ends the call.
     */
    void accept(AdminReply reply) throws IOException;
  }

  private final AccessControl gate;
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();

  /** Each call is within it. */
  private final Context.CancellableContext open = Context.ROOT.withCancellation();

  private GrpcAdmin(@Nullable Tls tls) {
    this.gate = new AccessControl(Tls.contextOrNull(tls), null, Authorizer.ALL_GROUPS);
    gate.open();
  }

  /** For nodes with TLS; the certificate is one for {@code bowline://CLUSTER/admin/NAME}. */
  public static GrpcAdmin of(Tls tls) {
    return new GrpcAdmin(Objects.requireNonNull(tls, "tls"));
  }

  /** For nodes without TLS. */
  public static GrpcAdmin plaintext() {
    return new GrpcAdmin(null);
  }

  /**
   * The status of the node there.
   *
   * @param group empty for all that it serves
   * @throws IOException if it does not answer in time, or refuses; it says why
   */
  public HostView status(String address, String group, Duration patience) throws IOException {
    AdminReply last =
        ask(
            address,
            AdminRequest.newBuilder().setGroup(group).setStatus(true).build(),
            patience,
            none -> {});
    if (!last.hasStatus()) {
      throw new IOException(last.getOutcome().getMessage());
    }
    return last.getStatus();
  }

  /**
   * Asks the node there.
   *
   * @param address {@code host:port}
   * @return the last reply, a status or an outcome; events have none, and go on until the patience
   *     is over, the thread is interrupted or this is closed
   * @throws IOException if none came: what was asked may be done all the same
   * @throws IllegalArgumentException if the address is none
   */
  public AdminReply ask(String address, AdminRequest request, Duration patience, Receiver others)
      throws IOException {
    return call(
        address,
        patience,
        (channel, options) ->
            last(ClientCalls.blockingServerStreamingCall(channel, ASK, options, request), others));
  }

  /**
   * The same for a restore, of a node that has a {@link Restorer}.
   *
   * @param backup is read to its end, unless the node refuses before; not closed
   */
  public AdminReply restore(
      String address, AdminRequest request, Duration patience, InputStream backup)
      throws IOException {
    MethodDescriptor<AdminRequest, AdminReply> both =
        ASK.toBuilder().setType(MethodDescriptor.MethodType.BIDI_STREAMING).build();
    return call(
        address,
        patience,
        (channel, options) ->
            new BackupSender().send(channel.newCall(both, options), request, backup));
  }

  @FunctionalInterface
  private interface Exchange {
    AdminReply on(ManagedChannel channel, CallOptions options) throws IOException;
  }

  private AdminReply call(String address, Duration patience, Exchange exchange) throws IOException {
    HostPort.parse("address", address);
    ManagedChannel channel =
        channels.computeIfAbsent(
            address, any -> GrpcChannels.open(address, InputBounds.INBOUND_BYTES, gate));
    if (open.isCancelled()) {
      close();
    }
    Context.CancellableContext call = open.withCancellation();
    Context before = call.attach();
    try {
      CallOptions options =
          CallOptions.DEFAULT.withDeadlineAfter(
              TimeUnit.NANOSECONDS.convert(patience), TimeUnit.NANOSECONDS);
      return exchange.on(channel, options);
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.ABORTED && channels.remove(address, channel)) {
        channel.shutdown(); // the next call dials at once, and with the newest certificate
      }
      throw new IOException(
          GrpcChannels.wasRefused(e.getStatus())
              ? "nobody listens there"
              : gate.describe(e.getStatus(), false),
          e);
    } finally {
      call.detachAndCancel(before, null);
    }
  }

  private static AdminReply last(Iterator<AdminReply> replies, Receiver others) throws IOException {
    while (replies.hasNext()) {
      AdminReply reply = replies.next();
      if (reply.hasStatus() || reply.hasOutcome()) {
        return reply;
      }
      others.accept(reply);
    }
    throw new IOException("the node has ended the call without an outcome");
  }

  /** Ends the calls that are under way. */
  @Override
  public void close() {
    open.cancel(null);
    channels.values().forEach(ManagedChannel::shutdownNow);
    gate.close();
  }
}
