package io.bowline.raft.examples.etcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.DeleteRangeRequest;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.TxnRequest;
import java.nio.charset.StandardCharsets;

/// Builds etcd's requests from text, in which each character stands for one byte.
final class Requests {
  private Requests() {}

  static ByteString bytes(String text) {
    return ByteString.copyFrom(text, StandardCharsets.ISO_8859_1);
  }

  static PutRequest put(String key, String value) {
    return put(key, value, 0);
  }

  static PutRequest put(String key, String value, long lease) {
    return PutRequest.newBuilder()
        .setKey(bytes(key))
        .setValue(bytes(value))
        .setLease(lease)
        .build();
  }

  static DeleteRangeRequest delete(String key, String end) {
    return DeleteRangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end)).build();
  }

  static RangeRequest.Builder range(String key, String end) {
    return RangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end));
  }

  static RangeRequest allKeysAt(long revision) {
    return range("\0", "\0").setRevision(revision).build();
  }

  static TxnRequest.Builder putAll(PutRequest... puts) {
    var txn = TxnRequest.newBuilder();
    for (PutRequest put : puts) {
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
    }
    return txn;
  }
}
