package io.bowline.raft.grpc.internal.limit;

import com.google.protobuf.MessageLite;
import com.sun.management.UnixOperatingSystemMXBean;
import io.bowline.raft.grpc.Caller;
import io.bowline.raft.grpc.TransportBudget;
import io.bowline.raft.grpc.internal.net.Scheduler;
import io.bowline.raft.grpc.internal.net.ThrottledWarnings;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusException;
import java.lang.management.ManagementFactory;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Admits incoming streams to a host's services. A stream is admitted if its caller is
/// authenticated and its resource pool has capacity.
///
/// Each listening transport has one instance, which owns the pools and the per-address limits that
/// all accepted connections share. Thread-safe.
public final class StreamAdmission {
  /// Serves a stream after it has been admitted.
  @FunctionalInterface
  public interface Service<A, B> {
    ServerCall.Listener<A> serve(ServerCall<A, B> call, Metadata headers, AcceptedStream inbound);
  }

  /// Status codes for an oversized message, a malformed client request and a malformed peer packet.
  private static final Set<Status.Code> MALFORMED_CODES =
      Set.of(Status.Code.RESOURCE_EXHAUSTED, Status.Code.INVALID_ARGUMENT, Status.Code.DATA_LOSS);

  final TransportBudget budget;
  final int helloTimeoutSeconds;
  final ThrottledWarnings warnings;
  public final AddressRateLimiter addressLimiter;

  /// The connection, stream and memory budget that clients and health checks share.
  public final ConnectionResourcePool clients;

  /// The connection, stream and memory budget that peers and operators share. It is separate so
  /// that clients cannot starve them.
  final ConnectionResourcePool reservedPool;

  private final AccessControl accessControl;

  public StreamAdmission(
      TransportLimits limits,
      AccessControl accessControl,
      ThrottledWarnings warnings,
      Scheduler timer) {
    this.budget = capConnections(limits.budget());
    this.helloTimeoutSeconds = limits.helloTimeoutSeconds();
    this.accessControl = accessControl;
    this.warnings = warnings;
    this.addressLimiter =
        new AddressRateLimiter(budget, accessControl.isPlaintext(), timer::nanoTime);
    this.clients = new ConnectionResourcePool(budget, timer);
    this.reservedPool = new ConnectionResourcePool(budget, timer);
  }

  /// Returns the budget with its connection limit capped at a quarter of the process's file
  /// descriptor limit, so that the Raft log can still open files.
  private static TransportBudget capConnections(TransportBudget budget) {
    int connections = (int) Math.max(4, Math.min(budget.connections(), maxFileDescriptors() / 4));
    return new TransportBudget(connections, budget.streams(), budget.requests(), budget.bytes());
  }

  private static long maxFileDescriptors() {
    try {
      return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
              && unix.getMaxFileDescriptorCount() > 0
          ? unix.getMaxFileDescriptorCount()
          : Long.MAX_VALUE;
    } catch (LinkageError _) {
      // The runtime lacks the module jdk.management.
      return Long.MAX_VALUE;
    }
  }

  /// Returns a call handler that passes only admitted streams to the service.
  public <A, B> ServerCallHandler<A, B> guard(
      AccessControl.Endpoint endpoint, Service<A, B> service) {
    return (call, headers) -> {
      AcceptedConnection accepted =
          Objects.requireNonNull(call.getAttributes().get(AcceptedConnection.KEY));
      try {
        Caller caller = accessControl.authenticate(endpoint, call.getAttributes(), headers);
        AcceptedStream inbound =
            accepted.openStream(endpoint.usesClientPool() ? clients : reservedPool, caller);
        return inbound == null
            ? reject(call, endpoint, Status.ABORTED, streamLimitReason())
            : new AccountingListener<>(service.serve(call, headers, inbound), inbound);
      } catch (AccessControl.RejectedException refused) {
        return reject(call, endpoint, Status.UNAUTHENTICATED, String.valueOf(refused.getMessage()));
      }
    };
  }

  /// Admits a further lane of a shared client stream by the same rules as a stream.
  public AcceptedStream admitLane(ServerCall<?, ?> call, Metadata headers) throws StatusException {
    AcceptedConnection accepted =
        Objects.requireNonNull(call.getAttributes().get(AcceptedConnection.KEY));
    AccessControl.Endpoint endpoint = AccessControl.Endpoint.CLIENT;
    try {
      AcceptedStream lane =
          accepted.openLane(accessControl.authenticate(endpoint, call.getAttributes(), headers));
      if (lane == null) {
        throw reportRefusal(call, endpoint, Status.ABORTED, streamLimitReason()).asException();
      }
      return lane;
    } catch (AccessControl.RejectedException refused) {
      accepted.onLaneUnauthenticated();
      String reason = String.valueOf(refused.getMessage());
      throw reportRefusal(call, endpoint, Status.UNAUTHENTICATED, reason)
          .withCause(refused)
          .asException();
    }
  }

  private String streamLimitReason() {
    return "stream limit reached ("
        + budget.streams()
        + " in total, three quarters of that per address, "
        + AcceptedConnection.MAX_STREAMS_WITHOUT_HELLO
        + " per connection before their first message, and "
        + AcceptedConnection.MAX_BACKLOGGED_STREAMS
        + " with unread replies)";
  }

  /// Ends a call before anything is read from it.
  <A> ServerCall.Listener<A> reject(
      ServerCall<A, ?> call, AccessControl.Endpoint endpoint, Status status, String reason) {
    call.close(reportRefusal(call, endpoint, status, reason), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  /// Logs a refusal and returns the status to send to the caller.
  private Status reportRefusal(
      ServerCall<?, ?> call, AccessControl.Endpoint endpoint, Status status, String reason) {
    AcceptedConnection accepted =
        Objects.requireNonNull(call.getAttributes().get(AcceptedConnection.KEY));
    if (!accepted.isClosed()) {
      warnings.warnUntrusted("refused " + endpoint.description, accepted.origin().name, reason);
    }
    return status.withDescription(accessControl.reasonForCaller(call.getAttributes(), reason));
  }

  /// Returns gRPC stream tracers that penalize a connection whenever one of its streams ends
  /// because of a malformed message. Unlike a listener, a tracer also sees the status when gRPC
  /// itself closes the stream.
  public static ServerStreamTracer.Factory malformedStreamTracers() {
    return new ServerStreamTracer.Factory() {
      @Override
      public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return new MalformedStreamTracer();
      }
    };
  }

  private static final class MalformedStreamTracer extends ServerStreamTracer {
    private volatile @Nullable AcceptedConnection accepted;

    @Override
    public void serverCallStarted(ServerCallInfo<?, ?> call) {
      accepted = call.getAttributes().get(AcceptedConnection.KEY);
    }

    @Override
    public void streamClosed(Status status) {
      AcceptedConnection connection = accepted;
      if (connection != null && MALFORMED_CODES.contains(status.getCode())) {
        connection.onMalformedMessage();
      }
    }
  }

  private static final class AccountingListener<A>
      extends ForwardingServerCallListener.SimpleForwardingServerCallListener<A> {
    private final AcceptedStream inbound;

    AccountingListener(ServerCall.Listener<A> service, AcceptedStream inbound) {
      super(service);
      this.inbound = inbound;
    }

    @Override
    public void onMessage(A message) {
      inbound.onDelivered(
          message instanceof byte[] bytes
              ? bytes.length
              : ((MessageLite) message).getSerializedSize());
      super.onMessage(message);
    }

    @Override
    public void onCancel() {
      inbound.connection.onStreamClosed(inbound);
      super.onCancel();
    }

    @Override
    public void onComplete() {
      inbound.connection.onStreamClosed(inbound);
      super.onComplete();
    }
  }
}
