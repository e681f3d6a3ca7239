/// Logging, threads and validation, which Bowline's modules share. Not an API.
@SuppressWarnings("module")
module io.bowline.raft.support {
  requires io.bowline.raft.protocol;
  requires org.slf4j;
  requires static transitive org.jspecify;

  exports io.bowline.raft.logging to
      io.bowline.raft,
      io.bowline.raft.client,
      io.bowline.raft.codecs,
      io.bowline.raft.grpc,
      io.bowline.raft.rocksdb,
      io.bowline.raft.spring,
      io.bowline.raft.storage,
      io.bowline.raft.testkit,
      io.bowline.raft.tools;
  exports io.bowline.raft.threads to
      io.bowline.raft,
      io.bowline.raft.client,
      io.bowline.raft.codecs,
      io.bowline.raft.grpc,
      io.bowline.raft.rocksdb,
      io.bowline.raft.storage;
  exports io.bowline.raft.validation to
      io.bowline.raft,
      io.bowline.raft.client,
      io.bowline.raft.codecs,
      io.bowline.raft.rocksdb;
}
