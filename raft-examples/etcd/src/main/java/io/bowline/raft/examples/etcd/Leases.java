package io.bowline.raft.examples.etcd;

import io.bowline.raft.model.Codec;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimerTable;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.LeaseGrantResponse;
import io.etcd.jetcd.api.LeaseKeepAliveResponse;
import io.etcd.jetcd.api.LeaseTimeToLiveResponse;
import io.etcd.jetcd.api.ResponseHeader;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// The leases, and the keys that are attached to each. A lease is a timer in replicated time, so a
/// failover does not renew it.
final class Leases {
  static final TimerTable<Long> EXPIRIES = TimerTable.of("expiries", KeyCodec.int64());

  /// The granted seconds of each lease, by ID.
  static final Table<Long, Long> TTLS = Table.of("ttls", KeyCodec.int64(), Codec.int64());

  /// Maps "ID/KEY" to the key.
  static final Table<String, String> ATTACHED = Table.of("leased", KeyCodec.utf8(), Codec.utf8());

  static final Table<Long, Long> ATTACHED_BYTES =
      Table.of("bytes", KeyCodec.int64(), Codec.int64());

  /// An expiry must fit in one revision, and a deletion takes at most four times a key's size.
  private static final int MAX_ATTACHED_BYTES = SizeLimit.MAX_BYTES / 4;

  private Leases() {}

  /// The new lease's ID is the index of the command.
  static LeaseGrantResponse grant(long seconds, RocksTransaction tx) {
    long id = tx.index();
    tx.put(TTLS, id, seconds);
    ResponseHeader header = renew(id, tx).getHeader();
    return LeaseGrantResponse.newBuilder().setHeader(header).setID(id).setTTL(seconds).build();
  }

  /// A TTL of zero tells the client that the lease has expired.
  static LeaseKeepAliveResponse renew(long id, RocksTransaction tx) {
    long seconds = tx.get(TTLS, id).orElse(0L);
    if (seconds > 0) {
      EXPIRIES.schedule(tx, id, Duration.ofSeconds(seconds));
    }
    return LeaseKeepAliveResponse.newBuilder()
        .setHeader(new History(tx).header())
        .setID(id)
        .setTTL(seconds)
        .build();
  }

  /// A TTL of -1 tells the client that the lease has expired.
  static LeaseTimeToLiveResponse timeToLive(long id, RocksView view) {
    long granted = view.get(TTLS, id).orElse(0L);
    long nanosLeft = Math.max(0, EXPIRIES.get(view, id).orElse(0) - view.timeNanos());
    return LeaseTimeToLiveResponse.newBuilder()
        .setHeader(new History(view).header())
        .setID(id)
        .setGrantedTTL(granted)
        .setTTL(granted > 0 ? Duration.ofNanos(nanosLeft).toSeconds() : -1)
        .build();
  }

  /// Attaches a key's new version to the lease that it names, if any.
  static void attach(KeyValue kv, RocksTransaction tx) {
    long id = kv.getLease();
    if (id != 0) {
      EtcdError.LEASE_NOT_FOUND.throwIf(tx.get(TTLS, id).isEmpty());
      tx.put(ATTACHED, prefix(id) + KeyRange.key(kv), KeyRange.key(kv));
      long bytes = tx.merge(ATTACHED_BYTES, id, (long) kv.getSerializedSize(), Long::sum);
      EtcdError.unimplementedIf(bytes > MAX_ATTACHED_BYTES, "over 3 MiB in a lease: use another");
    }
  }

  static void detach(KeyValue kv, RocksTransaction tx) {
    long id = kv.getLease();
    if (id != 0) {
      tx.delete(ATTACHED, prefix(id) + KeyRange.key(kv));
      tx.merge(ATTACHED_BYTES, id, (long) -kv.getSerializedSize(), Long::sum);
    }
  }

  static List<String> attachedKeys(long id, RocksView view) {
    return view.scan(ATTACHED, prefix(id)).map(Map.Entry::getValue).toList();
  }

  /// Removes a lease whose keys have been detached.
  static void remove(long id, RocksTransaction tx) {
    EtcdError.LEASE_NOT_FOUND.throwIf(tx.remove(TTLS, id).isEmpty());
    tx.delete(ATTACHED_BYTES, id);
    EXPIRIES.remove(tx, id);
  }

  private static String prefix(long id) {
    return id + "/";
  }
}
