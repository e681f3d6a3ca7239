package io.bowline.raft.examples.etcd;

import static io.bowline.raft.examples.etcd.KeyReader.KEYS;
import static io.bowline.raft.examples.etcd.KeyReader.exists;

import io.bowline.raft.rocksdb.RocksTransaction;
import io.etcd.jetcd.api.DeleteRangeRequest;
import io.etcd.jetcd.api.DeleteRangeResponse;
import io.etcd.jetcd.api.Event;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.LeaseRevokeResponse;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.PutResponse;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;

/// Changes keys for one command, whose request has passed [RequestValidator].
final class KeyWriter {
  private final RocksTransaction tx;
  private final History history;
  private final SizeLimit limit = new SizeLimit();
  private final KeyReader reader;

  KeyWriter(RocksTransaction tx, History history) {
    this.tx = tx;
    this.history = history;
    this.reader = new KeyReader(tx, history, limit);
  }

  PutResponse put(PutRequest request) {
    String key = KeyRange.text(request.getKey());
    KeyValue old = reader.get(key);
    KeyValue kv =
        KeyValue.newBuilder()
            .setKey(request.getKey())
            .setValue(request.getValue())
            .setLease(request.getLease())
            .setCreateRevision(exists(old) ? old.getCreateRevision() : history.newRevision)
            .setModRevision(history.newRevision)
            .setVersion(old.getVersion() + 1)
            .build();
    tx.put(KEYS, key, kv);
    recordChange(Event.EventType.PUT, old, kv);

    var response = PutResponse.newBuilder().setHeader(history.header());
    if (request.getPrevKv() && exists(old)) {
      response.setPrevKv(old);
    }
    return response.build();
  }

  DeleteRangeResponse delete(DeleteRangeRequest request) {
    var response = DeleteRangeResponse.newBuilder();
    var keys = reader.scan(KeyRange.of(request.getKey(), request.getRangeEnd())).iterator();
    while (keys.hasNext()) {
      KeyValue old = keys.next();
      deleteKey(old);
      response.setDeleted(response.getDeleted() + 1);
      if (request.getPrevKv()) {
        response.addPrevKvs(old);
      }
    }
    return response.setHeader(history.header()).build();
  }

  TxnResponse txn(TxnRequest request) {
    boolean succeeded = request.getCompareList().stream().allMatch(reader::holds);
    var response = TxnResponse.newBuilder().setSucceeded(succeeded);
    for (RequestOp operation : succeeded ? request.getSuccessList() : request.getFailureList()) {
      var result = response.addResponsesBuilder();
      switch (operation.getRequestCase()) {
        case REQUEST_RANGE -> result.setResponseRange(reader.range(operation.getRequestRange()));
        case REQUEST_PUT -> result.setResponsePut(put(operation.getRequestPut()));
        case REQUEST_DELETE_RANGE ->
            result.setResponseDeleteRange(delete(operation.getRequestDeleteRange()));
        default -> throw EtcdError.EMPTY_OPERATION.exception();
      }
    }
    return response.setHeader(history.header()).build();
  }

  /// Deletes a lease and its keys.
  LeaseRevokeResponse revoke(long id) {
    Leases.attachedKeys(id, tx).forEach(key -> deleteKey(reader.get(key)));
    Leases.remove(id, tx);
    return LeaseRevokeResponse.newBuilder().setHeader(history.header()).build();
  }

  private void deleteKey(KeyValue old) {
    tx.delete(KEYS, KeyRange.key(old));
    var tombstone = KeyValue.newBuilder().setKey(old.getKey()).setModRevision(history.newRevision);
    recordChange(Event.EventType.DELETE, old, tombstone.build());
  }

  private void recordChange(Event.EventType type, KeyValue old, KeyValue kv) {
    Leases.detach(old, tx);
    Leases.attach(kv, tx);
    var event = Event.newBuilder().setType(type).setKv(kv);
    if (exists(old)) {
      event.setPrevKv(old);
    }
    history.add(limit.charge(event.build()));
  }
}
