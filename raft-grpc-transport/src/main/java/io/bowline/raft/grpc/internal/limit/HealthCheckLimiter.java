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

/**
 * Limits the number of watches and the request size for gRPC's health service, which bounds
 * neither.
 */
public final class HealthCheckLimiter implements ServerInterceptor {
  public static final int MOST_WATCHES = 1_024;
  private static final int MOST_BYTES = 256;

  private final StreamAdmission admission;
  private final AtomicInteger open = new AtomicInteger();

  public HealthCheckLimiter(StreamAdmission admission) {
    this.admission = admission;
  }

  @Override
  public <A, B> ServerCall.Listener<A> interceptCall(
      ServerCall<A, B> call, Metadata headers, ServerCallHandler<A, B> health) {
    boolean watches = !call.getMethodDescriptor().getType().serverSendsOneMessage();
    if (watches && open.get() >= MOST_WATCHES) {
      return admission.reject(
          call,
          AccessControl.Door.HEALTH,
          Status.ABORTED,
          "limit of " + MOST_WATCHES + " health watches reached");
    }
    return admission
        .<A, B>guard(
            AccessControl.Door.HEALTH,
            (let, same, inbound) ->
                new Guarded<>(health.startCall(let, same), inbound, watches ? 1 : 0))
        .startCall(call, headers);
  }

  private final class Guarded<A>
      extends ForwardingServerCallListener.SimpleForwardingServerCallListener<A> {
    private final AcceptedStream inbound;
    private final int counts;

    Guarded(ServerCall.Listener<A> health, AcceptedStream inbound, int counts) {
      super(health);
      this.inbound = inbound;
      this.counts = counts;
      open.addAndGet(counts);
      inbound.endsBy(
          inbound.visit::close); // The health service owns the call, so close the socket.
    }

    @Override
    public void onMessage(A question) {
      if (((MessageLite) question).getSerializedSize() > MOST_BYTES) {
        inbound.visit.close("health check request exceeds " + MOST_BYTES + " bytes");
      } else if (inbound.greeted()) {
        super.onMessage(question);
      }
    }

    @Override
    public void onCancel() {
      open.addAndGet(-counts);
      super.onCancel();
    }

    @Override
    public void onComplete() {
      open.addAndGet(-counts);
      super.onComplete();
    }
  }
}
