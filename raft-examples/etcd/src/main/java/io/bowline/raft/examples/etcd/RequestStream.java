package io.bowline.raft.examples.etcd;

import io.bowline.raft.model.OutcomeException;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;

/// Handles a call's requests one at a time, and only while the client reads the responses.
abstract class RequestStream<Q, A> extends ServerCall.Listener<Q> {
  /// Computes a response, and may block.
  interface Handler<Q, A> {
    A apply(Q request) throws InterruptedException;
  }

  final ServerCall<Q, A> call;
  private boolean requested;
  private boolean closed;

  RequestStream(ServerCall<Q, A> call) {
    this.call = call;
    call.sendHeaders(new Metadata());
  }

  /// Sends one response for each request.
  static <Q, A> ServerCallHandler<Q, A> answering(Handler<Q, A> handler) {
    return (serverCall, _) ->
        new RequestStream<>(serverCall) {
          @Override
          void handle(Q request) throws InterruptedException {
            call.sendMessage(handler.apply(request));
          }

          @Override
          public void onHalfClose() {
            close(Status.OK);
          }
        };
  }

  abstract void handle(Q request) throws InterruptedException;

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
      RequestValidator.validate(request);
      handle(request);
      requested = false;
      onReady();
    } catch (StatusRuntimeException e) {
      close(e.getStatus());
    } catch (OutcomeException e) { // As in etcd, such a write may still be applied.
      close(Status.UNAVAILABLE.withDescription(e.getMessage()));
    } catch (InterruptedException _) {
      close(Status.UNAVAILABLE.withDescription("the server is stopping"));
      Thread.currentThread().interrupt();
    }
  }

  synchronized void close(Status status) {
    if (!closed) {
      closed = true;
      call.close(status, new Metadata());
    }
  }
}
