/// The client, with its sessions, retries and watches, for any transport.
module io.bowline.raft.client {
  requires transitive io.bowline.raft.protocol;
  requires io.bowline.raft.support;
  requires org.slf4j;
  requires static transitive org.jspecify;

  exports io.bowline.raft.client;
}
