/// The Bowline library: state machine replication with Raft.
@SuppressWarnings("module")
module io.bowline.raft {
  requires transitive io.bowline.raft.protocol;
  requires transitive io.bowline.raft.client;
  requires transitive io.bowline.raft.storage;
  requires io.bowline.raft.support;
  requires org.slf4j;
  requires jdk.jfr;
  requires static transitive org.jspecify;

  exports io.bowline.raft;
  exports io.bowline.raft.host.common to
      io.bowline.raft.testkit;
  exports io.bowline.raft.runtime.call to
      io.bowline.raft.rocksdb,
      io.bowline.raft.testkit;
  exports io.bowline.raft.runtime.compare to
      io.bowline.raft.testkit;
  exports io.bowline.raft.runtime.database to
      io.bowline.raft.rocksdb;
  exports io.bowline.raft.runtime.date to
      io.bowline.raft.rocksdb,
      io.bowline.raft.testkit;
  exports io.bowline.raft.runtime.service to
      io.bowline.raft.rocksdb,
      io.bowline.raft.testkit;
  exports io.bowline.raft.runtime.state to
      io.bowline.raft.rocksdb;
  exports io.bowline.raft.runtime.exec to
      io.bowline.raft.rocksdb,
      io.bowline.raft.testkit;
}
