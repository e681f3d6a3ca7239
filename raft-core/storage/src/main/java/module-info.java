/// The durable log and snapshots, and the interfaces of a disk and of a storage provider.
@SuppressWarnings("module")
module io.bowline.raft.storage {
  requires transitive io.bowline.raft.protocol;
  requires io.bowline.raft.support;
  requires jdk.unsupported; // For direct I/O.
  requires org.slf4j;
  requires static transitive org.jspecify;

  exports io.bowline.raft.disk;
  exports io.bowline.raft.storage;
  exports io.bowline.raft.storage.segmented;
  exports io.bowline.raft.storage.snapshot;
  exports io.bowline.raft.disk.internal to
      io.bowline.raft,
      io.bowline.raft.tools;
  exports io.bowline.raft.storage.common to
      io.bowline.raft,
      io.bowline.raft.tools;
  exports io.bowline.raft.storage.group to
      io.bowline.raft,
      io.bowline.raft.tools;
  exports io.bowline.raft.storage.log to
      io.bowline.raft.tools;
  exports io.bowline.raft.storage.shared to
      io.bowline.raft,
      io.bowline.raft.testkit,
      io.bowline.raft.tools;
  exports io.bowline.raft.storage.shared.format to
      io.bowline.raft,
      io.bowline.raft.tools;
  exports io.bowline.raft.storage.shared.offline to
      io.bowline.raft,
      io.bowline.raft.tools;
}
