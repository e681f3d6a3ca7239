package io.bowline.raft.examples.etcd;

import com.google.protobuf.Any;
import com.google.protobuf.Message;
import com.google.rpc.Code;
import com.google.rpc.Status;
import io.bowline.raft.codec.ProtobufCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.etcd.jetcd.api.DeleteRangeRequest;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/// The replicated service: its commands, queries and timers. A command that throws would halt the
/// node, so a reply is a [Status] that holds either an error or etcd's response.
///
/// [EtcdServer] receives a request, [RequestValidator] checks it, and the group runs it here.
/// [KeyReader], [KeyWriter], [History] and [Leases] hold the logic.
final class EtcdService {
  private static final Codec<Status> REPLY = ProtobufCodec.of(Status.parser());

  static final CommandType<PutRequest, Status> PUT =
      CommandType.of("put", ProtobufCodec.of(PutRequest.parser()), REPLY);
  static final CommandType<DeleteRangeRequest, Status> DELETE =
      CommandType.of("delete", ProtobufCodec.of(DeleteRangeRequest.parser()), REPLY);
  static final CommandType<TxnRequest, Status> TXN =
      CommandType.of("txn", ProtobufCodec.of(TxnRequest.parser()), REPLY);
  static final CommandType<Long, Status> COMPACT = CommandType.of("compact", Codec.int64(), REPLY);
  static final CommandType<Long, Status> GRANT = CommandType.of("grant", Codec.int64(), REPLY);
  static final CommandType<Long, Status> RENEW = CommandType.of("renew", Codec.int64(), REPLY);
  static final CommandType<Long, Status> REVOKE = CommandType.of("revoke", Codec.int64(), REPLY);

  static final QueryType<RangeRequest, Status> RANGE =
      QueryType.of("range", ProtobufCodec.of(RangeRequest.parser()), REPLY);
  static final QueryType<Long, Status> TTL = QueryType.of("ttl", Codec.int64(), REPLY);

  /// Returns the events from a revision on. A watch waits until that revision exists.
  static final QueryType<Long, WatchResponse> CHANGES =
      QueryType.of("changes", Codec.int64(), ProtobufCodec.of(WatchResponse.parser()))
          .waitingOn(_ -> "", (from, page) -> page.getHeader().getRevision() >= from);

  /// Has no limits, because one delete may cover every key.
  static final RocksService SERVICE =
      RocksService.of(KeyReader.KEYS, History.EVENTS, History.MARKS)
          .tables(Leases.TTLS, Leases.ATTACHED, Leases.ATTACHED_BYTES)
          .maxWriteBytes(Long.MAX_VALUE)
          .maxReadBytes(Long.MAX_VALUE)
          .command(PUT, changingKeys(KeyWriter::put))
          .command(DELETE, changingKeys(KeyWriter::delete))
          .command(TXN, changingKeys(KeyWriter::txn))
          .command(REVOKE, changingKeys(KeyWriter::revoke))
          .command(COMPACT, (revision, tx) -> attempt(() -> new History(tx).compact(revision, tx)))
          .command(GRANT, (seconds, tx) -> attempt(() -> Leases.grant(seconds, tx)))
          .command(RENEW, (id, tx) -> attempt(() -> Leases.renew(id, tx)))
          .timers(Leases.EXPIRIES, EtcdService::expire)
          .scan(RANGE, (view, request) -> attempt(() -> new KeyReader(view).range(request)))
          .lookup(TTL, (view, id) -> attempt(() -> Leases.timeToLive(id, view)))
          .lookup(CHANGES, (view, from) -> new History(view).changes(from));

  private EtcdService() {}

  private static void expire(long lease, RocksTransaction tx) {
    History history = new History(tx);
    new KeyWriter(tx, history).revoke(lease); // It cannot fail, because a lease's size is limited.
    history.finish(tx);
  }

  /// Returns a handler that makes all of its changes in one revision, or none if it fails.
  private static <Q> BiFunction<Q, RocksTransaction, Status> changingKeys(
      BiFunction<KeyWriter, Q, Message> change) {
    return (request, tx) -> {
      History history = new History(tx);
      Status reply = attempt(() -> change.apply(new KeyWriter(tx, history), request));
      if (reply.getCode() == Code.OK_VALUE) {
        history.finish(tx);
      } else {
        tx.rollback();
      }
      return reply;
    };
  }

  private static Status attempt(Supplier<Message> handler) {
    try {
      return Status.newBuilder().addDetails(Any.pack(handler.get())).build();
    } catch (StatusRuntimeException e) {
      return StatusProto.fromStatusAndTrailers(e.getStatus(), null);
    }
  }
}
