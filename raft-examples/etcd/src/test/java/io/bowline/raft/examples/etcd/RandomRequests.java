package io.bowline.raft.examples.etcd;

import static io.bowline.raft.examples.etcd.Requests.bytes;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.DeleteRangeRequest;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.WatchCreateRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// Generates requests on a few keys, so that they often collide. Some of them are invalid.
final class RandomRequests {
  private static final List<String> KEYS =
      List.of("\0", "a", "a\0", "a/1", "a/2", "a0", "b", "\177", "\200", "\377", "\377\377");

  private final Random random;

  /// Every lease that was granted, including revoked ones.
  final List<Long> leases = new ArrayList<>();

  /// The store's current revision.
  long revision = 1;

  RandomRequests(Random random) {
    this.random = random;
  }

  PutRequest put() {
    return PutRequest.newBuilder()
        .setKey(key())
        .setValue(value())
        .setLease(oneIn(4) ? lease() : 0)
        .setPrevKv(oneIn(2))
        .setIgnoreLease(oneIn(100))
        .build();
  }

  DeleteRangeRequest delete() {
    return DeleteRangeRequest.newBuilder()
        .setKey(key())
        .setRangeEnd(rangeEnd())
        .setPrevKv(oneIn(2))
        .build();
  }

  RangeRequest range(boolean isHistorical) {
    return RangeRequest.newBuilder()
        .setKey(key())
        .setRangeEnd(rangeEnd())
        .setRevision(isHistorical ? revision() : 0)
        .setLimit(oneIn(2) ? random.nextInt(-1, 4) : 0)
        .setKeysOnly(oneIn(4))
        .setCountOnly(oneIn(4))
        .setSerializable(oneIn(4))
        .build();
  }

  TxnRequest txn() {
    var txn = TxnRequest.newBuilder();
    for (int left = random.nextInt(3); left > 0; left--) {
      txn.addCompare(compare());
    }
    for (int left = oneIn(50) ? 256 : random.nextInt(7); left > 0; left--) {
      if (oneIn(2)) {
        txn.addSuccess(operation());
      } else {
        txn.addFailure(operation());
      }
    }
    return txn.build();
  }

  private RequestOp.Builder operation() {
    var operation = RequestOp.newBuilder();
    if (oneIn(50)) {
      return operation;
    }
    return switch (random.nextInt(4)) {
      case 0 -> operation.setRequestRange(range(oneIn(20)));
      case 1 -> operation.setRequestDeleteRange(delete());
      default -> operation.setRequestPut(put());
    };
  }

  private Compare.Builder compare() {
    var compare = Compare.newBuilder().setKey(key()).setResultValue(random.nextInt(4));
    int operand = random.nextInt(4);
    compare.setTargetValue(oneIn(10) ? random.nextInt(4) : operand);
    return switch (operand) {
      case 0 -> compare.setVersion(random.nextInt(-1, 4));
      case 1 -> compare.setCreateRevision(revision());
      case 2 -> compare.setModRevision(revision());
      default -> compare.setValue(value());
    };
  }

  WatchCreateRequest watch() {
    return WatchCreateRequest.newBuilder()
        .setKey(oneIn(5) ? ByteString.EMPTY : key())
        .setRangeEnd(rangeEnd())
        .setStartRevision(oneIn(4) ? 0 : Math.max(0, revision()))
        .setPrevKv(oneIn(2))
        .build();
  }

  long ttl() {
    return oneOf(List.of(-1L, 0L, 1L, 3_600L, 7_200L, 9_000_000_000L, 9_000_000_001L));
  }

  /// Returns one of the latest leases, or one that never existed.
  long lease() {
    return leases.isEmpty() || oneIn(10)
        ? oneOf(List.of(-7L, 0L, Long.MAX_VALUE))
        : oneOf(leases.subList(Math.max(0, leases.size() - 3), leases.size()));
  }

  /// Returns a revision that is usually recent, and may be compacted or in the future.
  long revision() {
    return oneIn(10)
        ? oneOf(List.of(-1L, 0L, 1L, Long.MAX_VALUE))
        : revision + random.nextInt(-15, 3);
  }

  private ByteString key() {
    return bytes(oneIn(50) ? "" : oneOf(KEYS));
  }

  private ByteString rangeEnd() {
    return bytes(oneIn(2) ? "" : oneIn(4) ? "\0" : oneOf(KEYS));
  }

  private ByteString value() {
    return bytes(oneOf(List.of("", "x", "y", "\377")));
  }

  private boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }

  private <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
