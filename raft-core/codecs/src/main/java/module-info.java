/// Codecs for JSON and protobuf.
module io.bowline.raft.codecs {
  requires transitive io.bowline.raft;
  requires transitive com.fasterxml.jackson.databind;
  requires io.bowline.raft.support;
  requires org.slf4j;
  requires static com.google.protobuf;
  requires static transitive org.jspecify;

  exports io.bowline.raft.codec;

  opens io.bowline.raft.codec to
      com.fasterxml.jackson.databind;
}
