package io.bowline.raft.grpc;

import io.bowline.raft.grpc.internal.admin.RestoreBackupUploader;
import io.bowline.raft.grpc.internal.net.DependencyCheck;
import io.bowline.raft.grpc.internal.net.HostPort;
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
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// A remote client for the [io.bowline.raft.RaftAdmin] API of nodes that [serve
/// it][GrpcTransport#serveAdmin]. Requests and replies are defined in `admin.proto`. Each call
/// blocks and goes to one node, without retries or redirects to the leader.
///
/// Thread-safe. A node accepts up to 16 concurrent calls from one instance.
public final class GrpcAdmin implements AutoCloseable {
  /// A class of its own, so that protobuf loads only after the constructor has checked it.
  private static final class Methods {
    static final MethodDescriptor<AdminRequest, AdminReply> ASK =
        MethodDescriptor.newBuilder(
                ProtoUtils.marshaller(AdminRequest.getDefaultInstance()),
                ProtoUtils.marshaller(AdminReply.getDefaultInstance()))
            .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
            .setFullMethodName(
                MethodDescriptor.generateFullMethodName(RpcMethods.ADMIN, RpcMethods.ASK))
            .build();

    static final MethodDescriptor<AdminRequest, AdminReply> ASK_BIDI =
        ASK.toBuilder().setType(MethodDescriptor.MethodType.BIDI_STREAMING).build();
  }

  /// Receives the intermediate replies of a call: events, progress reports and backup chunks.
  @FunctionalInterface
  public interface Receiver {
    /// Handles one reply on the calling thread. The next reply is read only after this method
    /// returns. If it throws, the call is cancelled.
    void accept(AdminReply reply) throws IOException;
  }

  /// A channel that shuts down after its last user has released it. An earlier shutdown would fail
  /// the calls that are about to start, with an error that says nothing about the node.
  private static final class SharedChannel {
    final ManagedChannel channel;

    /// The calls in progress, plus one while the channel is in `channels`.
    private final AtomicInteger users = new AtomicInteger(1);

    SharedChannel(ManagedChannel channel) {
      this.channel = channel;
    }

    SharedChannel retain() {
      users.incrementAndGet();
      return this;
    }

    void release() {
      if (users.decrementAndGet() == 0) {
        channel.shutdown();
      }
    }
  }

  private final AccessControl accessControl;
  private final Map<String, SharedChannel> channels = new ConcurrentHashMap<>();

  /// Parent context of every call, so that [#close] can cancel them all.
  private final Context.CancellableContext rootContext = Context.ROOT.withCancellation();

  private GrpcAdmin(@Nullable Tls tls) {
    DependencyCheck.requireUsableGrpc(GrpcAdmin.class.getClassLoader());
    this.accessControl = new AccessControl(Tls.contextOrNull(tls), null, Authorizer.ALL_GROUPS);
    accessControl.open();
  }

  /// Returns a client that uses TLS. Its certificate should name `bowline://CLUSTER/admin/NAME`.
  public static GrpcAdmin of(Tls tls) {
    return new GrpcAdmin(Objects.requireNonNull(tls, "tls"));
  }

  /// Returns a client for nodes that run without TLS.
  public static GrpcAdmin plaintext() {
    return new GrpcAdmin(null);
  }

  /// Fetches the status of the node at `address`.
  ///
  /// @param group the group to report on, or an empty string for all groups on the node
  /// @throws IOException if the node refuses the request or does not reply in time
  public HostView status(String address, String group, Duration timeout) throws IOException {
    AdminReply last =
        ask(
            address,
            AdminRequest.newBuilder().setGroup(group).setStatus(true).build(),
            timeout,
            _ -> {});
    if (!last.hasStatus()) {
      throw new IOException(last.getOutcome().getMessage());
    }
    return last.getStatus();
  }

  /// Sends a request to one node and waits for the final reply. An event subscription has no final
  /// reply: it runs until the timeout expires, the thread is interrupted or this client is closed.
  ///
  /// @param address the node's `host:port`, or an address from a [Survey]
  /// @return the final reply, which holds a status or an outcome
  /// @throws IOException if no final reply arrives; the operation may still have taken effect
  /// @throws IllegalArgumentException if the address is malformed
  public AdminReply ask(String address, AdminRequest request, Duration timeout, Receiver receiver)
      throws IOException {
    return call(
        address,
        timeout,
        (channel, options) ->
            readFinalReply(
                ClientCalls.blockingServerStreamingCall(channel, Methods.ASK, options, request),
                receiver));
  }

  /// Uploads a backup to a node that has a [Restorer] and waits for the outcome. Fails in the same
  /// ways as [#ask].
  ///
  /// @param backup is read to the end unless the node refuses earlier; this method does not close
  ///   it
  public AdminReply restore(
      String address, AdminRequest request, Duration timeout, InputStream backup)
      throws IOException {
    return call(
        address,
        timeout,
        (channel, options) ->
            new RestoreBackupUploader()
                .send(channel.newCall(Methods.ASK_BIDI, options), request, backup));
  }

  @FunctionalInterface
  private interface Exchange {
    AdminReply execute(ManagedChannel channel, CallOptions options) throws IOException;
  }

  private AdminReply call(String address, Duration timeout, Exchange exchange) throws IOException {
    String target = withoutConnectionNumber(address);
    HostPort.parse("address", target);
    SharedChannel shared =
        channels.compute(address, (_, open) -> (open == null ? connect(target) : open).retain());
    if (rootContext.isCancelled()) {
      close();
    }
    Context.CancellableContext call = rootContext.withCancellation();
    Context before = call.attach();
    try {
      CallOptions options =
          CallOptions.DEFAULT.withDeadlineAfter(
              TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
      return exchange.execute(shared.channel, options);
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.ABORTED && channels.remove(address, shared)) {
        // Discard the failed channel, so that the next call connects afresh with the latest
        // certificate.
        shared.release();
      }
      throw new IOException(
          GrpcChannels.wasRefused(e.getStatus())
              ? "connection refused"
              : accessControl.describe(e.getStatus(), false),
          e);
    } finally {
      call.detachAndCancel(before, null);
      shared.release();
    }
  }

  private SharedChannel connect(String target) {
    return new SharedChannel(GrpcChannels.forOperator(target, accessControl));
  }

  /// Returns the name of an additional connection to an address. Calls that use this name in place
  /// of the address share that connection, so a load balancer passes them all to the same node.
  static String withConnectionNumber(String address, int number) {
    return address + "#" + number;
  }

  private static String withoutConnectionNumber(String address) {
    return address.replaceFirst("#\\d+$", "");
  }

  /// Makes the next call to this address connect again. Calls in progress continue.
  void disconnect(String address) {
    SharedChannel shared = channels.remove(address);
    if (shared != null) {
      shared.release();
    }
  }

  private static AdminReply readFinalReply(Iterator<AdminReply> replies, Receiver receiver)
      throws IOException {
    while (replies.hasNext()) {
      AdminReply reply = replies.next();
      if (reply.hasStatus() || reply.hasOutcome()) {
        return reply;
      }
      receiver.accept(reply);
    }
    throw new IOException("the node ended the call without reporting the result of the request");
  }

  /// Cancels the calls in progress and closes all connections.
  @Override
  public void close() {
    rootContext.cancel(null);
    channels.values().forEach(shared -> shared.channel.shutdownNow());
    accessControl.close();
  }
}
