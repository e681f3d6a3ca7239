package io.bowline.raft.examples.etcd;

import static io.bowline.raft.examples.etcd.Requests.allKeysAt;
import static io.bowline.raft.examples.etcd.Requests.delete;
import static io.bowline.raft.examples.etcd.Requests.put;
import static io.bowline.raft.examples.etcd.Requests.putAll;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchRequest;
import io.grpc.StatusRuntimeException;
import org.junit.jupiter.api.Test;

class RequestValidatorTest {
  private static final String DUPLICATE =
      "INVALID_ARGUMENT: etcdserver: duplicate key given in txn request";

  @Test
  void transactionMayChangeAKeyOnlyOnceInEachBranch() {
    TxnRequest twice = putAll(put("a", "1"), put("a", "2")).build();
    TxnRequest once = putAll(put("a", "1")).build();

    assertThat(verdict(twice.toBuilder())).isEqualTo(DUPLICATE);
    assertThat(verdict(putAll().addAllFailure(twice.getSuccessList()))).isEqualTo(DUPLICATE);
    assertThat(verdict(once.toBuilder().addSuccess(0, deleting("a", "")))).isEqualTo(DUPLICATE);
    assertThat(verdict(once.toBuilder().addSuccess(deleting("A", "b")))).isEqualTo(DUPLICATE);
    assertThat(verdict(once.toBuilder().addSuccess(deleting("A", "a")))).isEqualTo("valid");
    assertThat(verdict(once.toBuilder().addFailure(deleting("a", "")))).isEqualTo("valid");
  }

  @Test
  void emptyOperationAndOverlongLeaseGetTheErrorsOfEtcd() {
    assertThat(verdict(putAll().addFailure(RequestOp.getDefaultInstance())))
        .isEqualTo("INVALID_ARGUMENT: etcdserver: key not found");
    assertThat(verdict(LeaseGrantRequest.newBuilder().setTTL(9_000_000_000L))).isEqualTo("valid");
    assertThat(verdict(LeaseGrantRequest.newBuilder().setTTL(9_000_000_001L)))
        .isEqualTo("OUT_OF_RANGE: etcdserver: too large lease TTL");
  }

  @Test
  void rareRequestsThatEtcdServesAreUnimplemented() {
    var oldRead = RequestOp.newBuilder().setRequestRange(allKeysAt(1));
    var negative = WatchCreateRequest.newBuilder().setStartRevision(-1);

    assertThat(verdict(putAll(put("b", "")).addSuccess(deleting("a", "\0"))))
        .startsWith("UNIMPLEMENTED");
    assertThat(verdict(putAll().addSuccess(oldRead))).startsWith("UNIMPLEMENTED");
    assertThat(verdict(WatchRequest.newBuilder().setCreateRequest(negative)))
        .startsWith("UNIMPLEMENTED");
  }

  private static RequestOp deleting(String key, String end) {
    return RequestOp.newBuilder().setRequestDeleteRange(delete(key, end)).build();
  }

  private static String verdict(Message.Builder request) {
    try {
      RequestValidator.validate(request.build());
      return "valid";
    } catch (StatusRuntimeException e) {
      return e.getMessage();
    }
  }
}
