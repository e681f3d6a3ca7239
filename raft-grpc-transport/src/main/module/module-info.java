/**
 * The gRPC transport, codecs and telemetry bindings. The build adds this descriptor to the finished
 * jar, so that the sources and their tests compile on the class path.
 */
open module io.bowline.raft.grpc {
  requires transitive io.bowline.raft;
  requires transitive io.grpc;
  requires transitive com.google.protobuf;
  requires io.grpc.netty.shaded;
  requires com.google.common;
  requires com.google.gson; // Needed by gRPC, whose automatic modules cannot declare it.
  requires java.logging;
  requires java.naming;
  requires jdk.management;
  requires org.slf4j;
  requires static com.fasterxml.jackson.databind;
  requires static io.opentelemetry.api;
  requires static micrometer.core;

  exports io.bowline.raft.codec;
  exports io.bowline.raft.grpc;
  exports io.bowline.raft.grpc.proto;
  exports io.bowline.raft.micrometer;
  exports io.bowline.raft.opentelemetry;
}
