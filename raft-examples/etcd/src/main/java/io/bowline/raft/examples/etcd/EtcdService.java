package io.bowline.raft.examples.etcd;

import com.google.protobuf.Any;
import com.google.protobuf.Message;
import com.google.rpc.Status;
import io.bowline.raft.codec.ProtobufCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.etcd.jetcd.api.*;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * The replicated service: its commands, queries and timers. A command that throws would halt the
 * node, so a reply is a {@link Status} that holds either an error or etcd's response.
 */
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

  /** Returns the events from a revision on. A watch waits until that revision exists. */
  static final QueryType<Long, WatchResponse> CHANGES =
      QueryType.of("changes", Codec.int64(), ProtobufCodec.of(WatchResponse.parser()))
          .waitingOn(from -> "", (from, page) -> page.getHeader().getRevision() >= from);

  static final RocksService SERVICE =
      RocksService.create()
          .command(PUT, (it, tx) -> write(it, tx, Store::put))
          .command(DELETE, (it, tx) -> write(it, tx, Store::delete))
          .command(TXN, (it, tx) -> write(it, tx, Store::txn))
          .command(COMPACT, (it, tx) -> write(it, tx, Store::compact))
          .command(GRANT, (it, tx) -> write(it, tx, Store::grant))
          .command(RENEW, (it, tx) -> write(it, tx, Store::renew))
          .command(REVOKE, (it, tx) -> write(it, tx, Store::revoke))
          .timers(Store.EXPIRIES, (id, tx) -> write(id, tx, Store::revoke))
          .scan(RANGE, (view, it) -> attempt(() -> new Store(view).range(it)))
          .lookup(TTL, (view, id) -> attempt(() -> new Store(view).timeToLive(id)))
          .lookup(CHANGES, (view, from) -> new Store(view).changes(from));

  /** Fails the request unless the condition holds. Clients recognize etcd's errors by text. */
  static void require(boolean condition, io.grpc.Status code, String message) {
    if (!condition) {
      throw code.withDescription("etcdserver: " + message).asRuntimeException();
    }
  }

  /** Applies a command entirely, or not at all. */
  private static <Q> Status write(
      Q request, RocksTransaction tx, BiFunction<Store, Q, Message> handler) {
    Store store = new Store(tx);
    Status reply = attempt(() -> handler.apply(store, request));
    store.finish();
    if (reply.getCode() != 0) {
      tx.rollback();
    }
    return reply;
  }

  private static Status attempt(Supplier<Message> handler) {
    try {
      return Status.newBuilder().addDetails(Any.pack(handler.get())).build();
    } catch (StatusRuntimeException e) {
      return StatusProto.fromStatusAndTrailers(e.getStatus(), null);
    }
  }
}
