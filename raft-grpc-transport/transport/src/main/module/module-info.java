/// The gRPC transport. The build adds this descriptor to the finished jar, so that the sources and
/// their tests compile on the class path.
open module io.bowline.raft.grpc {
  requires transitive io.bowline.raft;
  requires transitive io.grpc;
  requires transitive com.google.protobuf;
  requires io.bowline.raft.support;
  requires io.grpc.netty.shaded;
  requires com.google.common;
  requires com.google.gson; // Needed by gRPC, whose automatic modules cannot declare it.
  requires java.logging;
  requires java.naming;
  requires jdk.management;
  requires org.slf4j;

  exports io.bowline.raft.grpc;
  exports io.bowline.raft.grpc.proto;
}
