package io.bowline.raft.examples.etcd;

import static io.bowline.raft.examples.etcd.EtcdError.unimplementedIf;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Message;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.DeleteRangeRequest;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.WatchRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/// Makes the checks that need no state, before a request reaches the group. They run in etcd's
/// order, so that a request with two mistakes gets the same error.
final class RequestValidator {
  // The defaults of etcd's --max-txn-ops and --max-request-bytes, and its longest lease.
  private static final int MAX_OPERATIONS = 128;
  private static final int MAX_WRITE_BYTES = 1536 << 10;
  private static final long MAX_TTL_SECONDS = 9_000_000_000L;

  /// Matches the full names of the fields that the store does not implement.
  private static final Pattern UNSUPPORTED_FIELD =
      Pattern.compile(
          ".*\\.((sort|min|max|ignore)_.*|physical|filters|keys|request_txn"
              + "|Compare.range_end|LeaseGrantRequest.ID)");

  private RequestValidator() {}

  /// Throws etcd's error for an invalid request, or UNIMPLEMENTED for an unsupported one.
  static void validate(Object request) {
    requireSupportedFields(request);
    if (request instanceof RangeRequest range) {
      EtcdError.EMPTY_KEY.throwIf(range.getKey().isEmpty());
    } else if (request instanceof PutRequest put) {
      EtcdError.EMPTY_KEY.throwIf(put.getKey().isEmpty());
      checkWriteSize(put);
    } else if (request instanceof DeleteRangeRequest delete) {
      EtcdError.EMPTY_KEY.throwIf(delete.getKey().isEmpty());
      checkWriteSize(delete);
    } else if (request instanceof TxnRequest txn) {
      checkTxn(txn);
    } else if (request instanceof LeaseGrantRequest grant) {
      EtcdError.TTL_TOO_LARGE.throwIf(grant.getTTL() > MAX_TTL_SECONDS);
    } else if (request instanceof WatchRequest watch) {
      // The versions of etcd disagree on the answer.
      unimplementedIf(watch.getCreateRequest().getStartRevision() < 0, "a negative start_revision");
    }
  }

  /// Also refuses the fields and constants of newer clients, which protobuf would ignore.
  private static void requireSupportedFields(Object value) {
    if (value instanceof Message message) {
      unimplementedIf(!message.getUnknownFields().asMap().isEmpty(), "an option of this request");
      for (var field : message.getAllFields().entrySet()) {
        String name = field.getKey().getFullName();
        unimplementedIf(UNSUPPORTED_FIELD.matcher(name).matches(), name);
        requireSupportedFields(field.getValue());
      }
    } else if (value instanceof List<?> list) {
      list.forEach(RequestValidator::requireSupportedFields);
    } else if (value instanceof EnumValueDescriptor constant) {
      unimplementedIf(constant.getIndex() < 0, "this value of " + constant.getType().getName());
    }
  }

  /// Checks both branches, although only one of them will run.
  private static void checkTxn(TxnRequest txn) {
    for (int count : List.of(txn.getCompareCount(), txn.getSuccessCount(), txn.getFailureCount())) {
      EtcdError.TOO_MANY_OPERATIONS.throwIf(count > MAX_OPERATIONS);
    }
    for (Compare compare : txn.getCompareList()) {
      EtcdError.EMPTY_KEY.throwIf(compare.getKey().isEmpty());
    }
    List<RequestOp> operations = new ArrayList<>(txn.getSuccessList());
    operations.addAll(txn.getFailureList());
    operations.forEach(RequestValidator::checkOperation);
    checkEachKeyChangesOnce(txn.getSuccessList());
    checkEachKeyChangesOnce(txn.getFailureList());
    if (!operations.stream().allMatch(RequestOp::hasRequestRange)) {
      checkWriteSize(txn);
    }
  }

  private static void checkOperation(RequestOp operation) {
    var key =
        switch (operation.getRequestCase()) {
          case REQUEST_RANGE -> operation.getRequestRange().getKey();
          case REQUEST_PUT -> operation.getRequestPut().getKey();
          case REQUEST_DELETE_RANGE -> operation.getRequestDeleteRange().getKey();
          default -> throw EtcdError.EMPTY_OPERATION.exception();
        };
    EtcdError.EMPTY_KEY.throwIf(key.isEmpty());
    unimplementedIf(operation.getRequestRange().getRevision() != 0, "a revision in a txn");
  }

  /// [History] relies on this check: a revision has at most one event for a key.
  private static void checkEachKeyChangesOnce(List<RequestOp> branch) {
    Set<String> putKeys = new HashSet<>();
    List<KeyRange> deleted = new ArrayList<>();
    for (RequestOp operation : branch) {
      if (operation.hasRequestPut()) {
        String key = KeyRange.text(operation.getRequestPut().getKey());
        EtcdError.DUPLICATE_KEY.throwIf(!putKeys.add(key));
      } else if (operation.hasRequestDeleteRange()) {
        DeleteRangeRequest delete = operation.getRequestDeleteRange();
        deleted.add(KeyRange.of(delete.getKey(), delete.getRangeEnd()));
      }
    }
    for (KeyRange range : deleted) {
      if (putKeys.stream().anyMatch(range::contains)) {
        // The check in etcd overlooks an open-ended range, so etcd changes the key twice.
        unimplementedIf(range.isOpenEnded(), "a txn that puts and deletes the same key");
        throw EtcdError.DUPLICATE_KEY.exception();
      }
    }
  }

  private static void checkWriteSize(Message request) {
    EtcdError.REQUEST_TOO_LARGE.throwIf(request.getSerializedSize() > MAX_WRITE_BYTES);
  }
}
