package io.bowline.raft.examples.etcd;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;

/// The errors of etcd. Its clients recognize them by their text, which must therefore be exact.
enum EtcdError {
  EMPTY_KEY(Status.Code.INVALID_ARGUMENT, "key is not provided"),
  EMPTY_OPERATION(Status.Code.INVALID_ARGUMENT, "key not found"),
  TOO_MANY_OPERATIONS(Status.Code.INVALID_ARGUMENT, "too many operations in txn request"),
  DUPLICATE_KEY(Status.Code.INVALID_ARGUMENT, "duplicate key given in txn request"),
  REQUEST_TOO_LARGE(Status.Code.INVALID_ARGUMENT, "request is too large"),
  COMPACTED(Status.Code.OUT_OF_RANGE, "mvcc: required revision has been compacted"),
  FUTURE_REVISION(Status.Code.OUT_OF_RANGE, "mvcc: required revision is a future revision"),
  LEASE_NOT_FOUND(Status.Code.NOT_FOUND, "requested lease not found"),
  TTL_TOO_LARGE(Status.Code.OUT_OF_RANGE, "too large lease TTL");

  private final Status.Code code;
  private final String text;

  EtcdError(Status.Code code, String text) {
    this.code = code;
    this.text = text;
  }

  StatusRuntimeException exception() {
    return code.toStatus().withDescription("etcdserver: " + text).asRuntimeException();
  }

  void throwIf(boolean condition) {
    if (condition) {
      throw exception();
    }
  }

  /// Refuses a request that etcd would serve, so that no client mistakes the answer for etcd's.
  static void unimplementedIf(boolean condition, String feature) {
    if (condition) {
      throw Status.UNIMPLEMENTED
          .withDescription("this store does not support " + feature)
          .asRuntimeException();
    }
  }
}
