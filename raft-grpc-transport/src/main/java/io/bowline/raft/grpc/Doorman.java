package io.bowline.raft.grpc;

import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Stands before each service of a host: a stream gets there if its caller may speak, and there is
 * room for it.
 */
final class Doorman {
  /** The few things that a service needs, to serve a stream. */
  @FunctionalInterface
  interface Service<A, B> {
    ServerCall.Listener<A> serve(ServerCall<A, B> call, Metadata headers, Inbound inbound);
  }

  /** The codes of streams that end on what cannot be read: too long, a client's, a peer's. */
  private static final Set<Status.Code> FAULTS =
      Set.of(Status.Code.RESOURCE_EXHAUSTED, Status.Code.INVALID_ARGUMENT, Status.Code.DATA_LOSS);

  private final Gate gate;
  private final Lobby lobby;

  Doorman(Gate gate, Lobby lobby) {
    this.gate = gate;
    this.lobby = lobby;
  }

  <A, B> ServerCallHandler<A, B> before(Gate.Door door, Service<A, B> service) {
    return (call, headers) -> {
      Visit visit = Objects.requireNonNull(call.getAttributes().get(Visit.KEY));
      try {
        Caller caller = gate.caller(door, call.getAttributes(), headers);
        Inbound inbound = visit.open(door.isOfClients() ? lobby.clients : lobby.reserve, caller);
        return inbound == null
            ? turnAway(
                call,
                door,
                Status.ABORTED,
                "the budget of streams, "
                    + lobby.budget.streams()
                    + " and three quarters for one address, is taken")
            : new Counted<>(service.serve(call, headers, inbound), inbound);
      } catch (Gate.Refused refused) {
        return turnAway(call, door, Status.UNAUTHENTICATED, String.valueOf(refused.getMessage()));
      }
    };
  }

  /** Ends a call before anything is read from it. */
  <A> ServerCall.Listener<A> turnAway(
      ServerCall<A, ?> call, Gate.Door door, Status status, String reason) {
    Visit visit = Objects.requireNonNull(call.getAttributes().get(Visit.KEY));
    if (!visit.isClosed()) {
      lobby.warnings.warnInSum("refused " + door.who, visit.origin().name, reason);
    }
    call.close(status.withDescription(gate.told(call.getAttributes(), reason)), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  /** Hears how each stream ends, also where gRPC ends it. */
  static ServerStreamTracer.Factory faults() {
    return new ServerStreamTracer.Factory() {
      @Override
      public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return new Faults();
      }
    };
  }

  private static final class Faults extends ServerStreamTracer {
    private volatile @Nullable Visit visit;

    @Override
    public void serverCallStarted(ServerCallInfo<?, ?> call) {
      visit = call.getAttributes().get(Visit.KEY);
    }

    @Override
    public void streamClosed(Status status) {
      Visit of = visit;
      if (of != null && FAULTS.contains(status.getCode())) {
        of.faulty();
      }
    }
  }

  private static final class Counted<A>
      extends ForwardingServerCallListener.SimpleForwardingServerCallListener<A> {
    private final Inbound inbound;

    Counted(ServerCall.Listener<A> service, Inbound inbound) {
      super(service);
      this.inbound = inbound;
    }

    @Override
    public void onMessage(A message) {
      inbound.taken(
          message instanceof byte[] bytes
              ? bytes.length
              : ((MessageLite) message).getSerializedSize());
      super.onMessage(message);
    }

    @Override
    public void onCancel() {
      inbound.visit.ended(inbound);
      super.onCancel();
    }

    @Override
    public void onComplete() {
      inbound.visit.ended(inbound);
      super.onComplete();
    }
  }
}
