/// The offline tools: inspection, restore, import, the archive and disaster recovery.
module io.bowline.raft.tools {
  requires transitive io.bowline.raft.storage;
  requires io.bowline.raft.support;
  requires org.slf4j;
  requires static transitive org.jspecify;

  exports io.bowline.raft.storage.directory;
}
