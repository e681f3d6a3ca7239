package io.bowline.raft.examples.etcd;

import static io.bowline.raft.examples.etcd.EtcdService.require;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Message;
import io.bowline.raft.model.OutcomeException;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.function.Function;

/** Handles a call's requests one at a time, and only while the client reads the responses. */
abstract class RequestStream<Q, A> extends ServerCall.Listener<Q> {
  /** Matches the full names of the fields that the store does not implement. */
  private static final String UNSUPPORTED =
      ".*\\.((sort|min|max|ignore)_.*|physical|filters|keys|request_txn|Compare.range_end|LeaseGrantRequest.ID)";

  final ServerCall<Q, A> call;
  private boolean requested;
  private boolean closed;

  RequestStream(ServerCall<Q, A> call) {
    this.call = call;
    call.sendHeaders(new Metadata());
  }

  /** Sends one response for each request. */
  static <Q, A> ServerCallHandler<Q, A> answering(Function<Q, A> handler) {
    return (serverCall, headers) ->
        new RequestStream<>(serverCall) {
          @Override
          void handle(Q request) {
            call.sendMessage(handler.apply(request));
          }

          @Override
          public void onHalfClose() {
            close(Status.OK);
          }
        };
  }

  abstract void handle(Q request);

  @Override
  public void onReady() {
    if (!requested && call.isReady()) {
      requested = true;
      call.request(1);
    }
  }

  @Override
  public void onMessage(Q request) {
    try {
      requireSupported(request);
      handle(request);
      requested = false;
      onReady();
    } catch (StatusRuntimeException e) {
      close(e.getStatus());
    } catch (OutcomeException e) { // As in etcd, such a write may still be applied.
      close(Status.UNAVAILABLE.withDescription(e.getMessage()));
    }
  }

  /** Also refuses the fields and constants of newer clients, which protobuf would ignore. */
  private static void requireSupported(Object value) {
    if (value instanceof Message part) {
      var key = part.getDescriptorForType().findFieldByName("key");
      require(key == null || part.hasField(key), Status.INVALID_ARGUMENT, "key is not provided");
      require(part.getSerializedSize() <= 2 << 20, Status.INVALID_ARGUMENT, "request is too large");
      require(part.getUnknownFields().asMap().isEmpty(), Status.UNIMPLEMENTED, "unknown option");
      for (var field : part.getAllFields().entrySet()) {
        String name = field.getKey().getFullName();
        require(!name.matches(UNSUPPORTED), Status.UNIMPLEMENTED, name + " is not supported");
        requireSupported(field.getValue());
      }
    } else if (value instanceof List<?> list) {
      require(list.size() <= 128, Status.INVALID_ARGUMENT, "too many operations in txn request");
      list.forEach(RequestStream::requireSupported);
    } else if (value instanceof EnumValueDescriptor constant) {
      require(constant.getIndex() >= 0, Status.UNIMPLEMENTED, "unknown option");
    }
  }

  synchronized void close(Status status) {
    if (!closed) {
      closed = true;
      call.close(status, new Metadata());
    }
  }
}
