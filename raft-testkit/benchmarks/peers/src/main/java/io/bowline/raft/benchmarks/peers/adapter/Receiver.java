package io.bowline.raft.benchmarks.peers.adapter;

import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;

/// Passes the messages and the failure of a gRPC stream to two callbacks.
record Receiver<T>(Consumer<T> messages, Consumer<Throwable> failure) implements StreamObserver<T> {
  @Override
  public void onNext(T message) {
    messages.accept(message);
  }

  @Override
  public void onError(Throwable cause) {
    failure.accept(cause);
  }

  @Override
  public void onCompleted() {}
}
