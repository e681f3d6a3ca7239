/// The Raft protocol and its values. It has no thread, clock, file or socket.
@SuppressWarnings("module")
module io.bowline.raft.protocol {
  requires static transitive org.jspecify;

  exports io.bowline.raft.model;
  exports io.bowline.raft.protocol;
  exports io.bowline.raft.transport;
  exports io.bowline.raft.bootstrap to
      io.bowline.raft;
  exports io.bowline.raft.core to
      io.bowline.raft;
  exports io.bowline.raft.model.internal to
      io.bowline.raft,
      io.bowline.raft.client,
      io.bowline.raft.grpc,
      io.bowline.raft.spring,
      io.bowline.raft.storage,
      io.bowline.raft.testkit,
      io.bowline.raft.tools;
  exports io.bowline.raft.protocol.internal to
      io.bowline.raft,
      io.bowline.raft.storage,
      io.bowline.raft.testkit;
  exports io.bowline.raft.watch to
      io.bowline.raft,
      io.bowline.raft.client,
      io.bowline.raft.conformance,
      io.bowline.raft.testkit;
}
