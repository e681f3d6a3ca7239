package io.bowline.raft.grpc.internal.limit;

import com.google.protobuf.MessageLite;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicInteger;

/// Limits the number of watches and the request size for gRPC's health service, which bounds
/// neither.
public final class HealthCheckLimiter implements ServerInterceptor {
  public static final int MAX_WATCHES = 1_024;
  private static final int MAX_REQUEST_BYTES = 256;

  private final StreamAdmission admission;
  private final AtomicInteger openWatches = new AtomicInteger();

  public HealthCheckLimiter(StreamAdmission admission) {
    this.admission = admission;
  }

  @Override
  public <A, B> ServerCall.Listener<A> interceptCall(
      ServerCall<A, B> call, Metadata headers, ServerCallHandler<A, B> health) {
    boolean isWatch = !call.getMethodDescriptor().getType().serverSendsOneMessage();
    if (isWatch && openWatches.get() >= MAX_WATCHES) {
      return admission.reject(
          call,
          AccessControl.Endpoint.HEALTH,
          Status.ABORTED,
          "limit of " + MAX_WATCHES + " health watches reached");
    }
    return admission
        .<A, B>guard(
            AccessControl.Endpoint.HEALTH,
            (admitted, metadata, inbound) ->
                new LimitedListener<>(
                    health.startCall(admitted, metadata), inbound, isWatch ? 1 : 0))
        .startCall(call, headers);
  }

  private final class LimitedListener<A>
      extends ForwardingServerCallListener.SimpleForwardingServerCallListener<A> {
    private final AcceptedStream inbound;
    private final int watchCount;

    LimitedListener(ServerCall.Listener<A> health, AcceptedStream inbound, int watchCount) {
      super(health);
      this.inbound = inbound;
      this.watchCount = watchCount;
      openWatches.addAndGet(watchCount);
      inbound.setCloseHandler(
          // To end this stream, close the whole socket. gRPC's health service owns the call, so
          // this class must not close it.
          inbound.connection::close);
    }

    @Override
    public void onMessage(A request) {
      if (((MessageLite) request).getSerializedSize() > MAX_REQUEST_BYTES) {
        inbound.connection.close("health check request exceeds " + MAX_REQUEST_BYTES + " bytes");
      } else if (inbound.onHello()) {
        super.onMessage(request);
      }
    }

    @Override
    public void onCancel() {
      openWatches.addAndGet(-watchCount);
      super.onCancel();
    }

    @Override
    public void onComplete() {
      openWatches.addAndGet(-watchCount);
      super.onComplete();
    }
  }
}
