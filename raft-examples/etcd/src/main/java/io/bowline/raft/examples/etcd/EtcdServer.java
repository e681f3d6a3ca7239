package io.bowline.raft.examples.etcd;

import com.google.rpc.Status;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Outcome;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.StatusResponse;
import io.etcd.jetcd.api.WatchGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.StatusProto;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/// Maps etcd's RPCs to the service. gRPC answers all other methods with UNIMPLEMENTED.
final class EtcdServer {
  /// The shortest lease that etcd grants with its default election timeout.
  private static final long MIN_TTL_SECONDS = 2;

  /// The largest message that etcd reads by default.
  private static final int MAX_MESSAGE_BYTES = 2 << 20;

  private final HashMap<String, ServerServiceDefinition.Builder> services = new HashMap<>();

  void start(RaftNode<?, ?> node, int port) throws IOException {
    var raft = node.openClient(); // It finds the leader, and never applies a retry twice.
    forward(KVGrpc.getRangeMethod(), it -> raft.readAndWait(EtcdService.RANGE, it));
    forward(KVGrpc.getPutMethod(), it -> raft.submitAndWait(EtcdService.PUT, it));
    forward(KVGrpc.getDeleteRangeMethod(), it -> raft.submitAndWait(EtcdService.DELETE, it));
    forward(KVGrpc.getTxnMethod(), it -> raft.submitAndWait(EtcdService.TXN, it));
    forward(
        KVGrpc.getCompactMethod(), it -> raft.submitAndWait(EtcdService.COMPACT, it.getRevision()));
    forward(
        LeaseGrpc.getLeaseGrantMethod(), it -> raft.submitAndWait(EtcdService.GRANT, ttlOf(it)));
    forward(
        LeaseGrpc.getLeaseKeepAliveMethod(),
        it -> raft.submitAndWait(EtcdService.RENEW, it.getID()));
    forward(
        LeaseGrpc.getLeaseRevokeMethod(), it -> raft.submitAndWait(EtcdService.REVOKE, it.getID()));
    forward(
        LeaseGrpc.getLeaseTimeToLiveMethod(), it -> raft.readAndWait(EtcdService.TTL, it.getID()));
    add(MaintenanceGrpc.getStatusMethod(), RequestStream.answering(_ -> status(node)));
    add(WatchGrpc.getWatchMethod(), (call, _) -> new WatchStream(call, node));
    NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
        .addServices(services.values().stream().map(service -> service.build()).toList())
        .executor(
            Executors.newVirtualThreadPerTaskExecutor()) // A request blocks until it has a reply.
        .maxInboundMessageSize(MAX_MESSAGE_BYTES)
        .maxConcurrentCallsPerConnection(1024)
        .permitKeepAliveTime(5, TimeUnit.SECONDS)
        .build()
        .start();
  }

  private static long ttlOf(LeaseGrantRequest request) {
    return Math.max(MIN_TTL_SECONDS, request.getTTL());
  }

  private static StatusResponse status(RaftNode<?, ?> node) {
    var local = node.readStale(EtcdService.CHANGES, Long.MAX_VALUE).join().orElseThrow();
    var status = node.status().join();
    return StatusResponse.newBuilder()
        .setHeader(local.getHeader().toBuilder().setMemberId(status.self().hashCode()))
        .setVersion("3.5.13") // From this version on, Kubernetes relies on progress requests.
        .setLeader(Objects.hashCode(status.leader()))
        .setRaftTerm(status.term())
        .setRaftIndex(status.commitIndex())
        .setRaftAppliedIndex(status.lastApplied())
        .addAllErrors(status.service().trouble().stream().toList())
        .build();
  }

  private <Q, A> void forward(
      MethodDescriptor<Q, A> method, RequestStream.Handler<Q, Outcome<Status>> raft) {
    add(method, RequestStream.answering(it -> unwrap(method, raft.apply(it).orElseThrow())));
  }

  private static <A> A unwrap(MethodDescriptor<?, A> method, Status reply) {
    if (reply.getCode() != 0) {
      throw StatusProto.toStatusRuntimeException(reply);
    }
    return method.parseResponse(reply.getDetails(0).getValue().newInput());
  }

  private <Q, A> void add(MethodDescriptor<Q, A> method, ServerCallHandler<Q, A> handler) {
    String service = Objects.requireNonNull(method.getServiceName());
    services.computeIfAbsent(service, ServerServiceDefinition::builder).addMethod(method, handler);
  }
}
