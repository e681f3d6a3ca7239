/// A replicated state machine on RocksDB.
module io.bowline.raft.rocksdb {
  requires transitive io.bowline.raft;
  requires io.bowline.raft.support;
  requires static transitive org.jspecify;
  requires rocksdbjni;

  exports io.bowline.raft.rocksdb;
}
