package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.LocalNode;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import java.io.IOException;
import java.net.BindException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// Tests listen addresses, startup errors and the health service.
class ListeningTest {
  private static final LocalNode NODE = new LocalNode(TestHost.CLUSTER, NodeId.of("n1"), 1, 1000);

  @Test
  void portZeroTakesAnyFreePort() throws IOException {
    try (TestHost host = TestHost.start("n1")) {
      assertThat(host.transport.address()).matches("127\\.0\\.0\\.1:[1-9]\\d+");
    }
  }

  @Test
  void transportReportsTheConfiguredAdvertisedAddress() throws IOException {
    GrpcTransport.Builder builder =
        NoHelloTimeout.builder().plaintext().listen("0.0.0.0:0").advertise("node-1.example:0");
    try (TestHost host = TestHost.start(builder, NODE)) {
      assertThat(host.transport.address()).matches("node-1\\.example:[1-9]\\d+");
    }
  }

  @Test
  void wildcardIsAdvertisedAsHostName() throws IOException {
    try (TestHost host =
        TestHost.start(NoHelloTimeout.builder().plaintext().listen("0.0.0.0:0"), NODE)) {
      assertThat(host.transport.address()).doesNotContain("0.0.0.0");
    }
  }

  @Test
  void portInUseErrorIncludesRemedy() throws IOException {
    try (TestHost first = TestHost.start("n1")) {
      String address = first.transport.address();

      assertThatThrownBy(
              () -> TestHost.start("n2", address, TestHost.CLUSTER, TestHost.MAX_MESSAGE_BYTES))
          .isInstanceOf(BindException.class)
          .hasMessageContaining("cannot listen on " + address + ": the port is in use")
          .hasMessageContaining("listen on another port");
    }
  }

  @Test
  void nonLocalAddressFailsToBind() {
    assertThatThrownBy(
            () -> TestHost.start("n1", "192.0.2.1:0", TestHost.CLUSTER, TestHost.MAX_MESSAGE_BYTES))
        .isInstanceOf(BindException.class)
        .hasMessageContaining("cannot listen on 192.0.2.1:0")
        .hasMessageContaining("give an address of this machine");
  }

  @Test
  void unknownHostNameFailsToBind() {
    assertThatThrownBy(() ->
            TestHost.start(
                "n1", "no-such-host.invalid:0", TestHost.CLUSTER, TestHost.MAX_MESSAGE_BYTES))
        .isInstanceOf(BindException.class)
        .hasMessageContaining("no-such-host.invalid:0");
  }

  @Test
  void rejectsMalformedListenAddress() {
    for (String text : new String[] {"", "localhost", ":4000", "a:b", "a:70000", "a:-1"}) {
      GrpcTransport.Builder builder = NoHelloTimeout.builder().plaintext().listen(text);

      assertThatThrownBy(builder::build)
          .isInstanceOf(ConfigException.class)
          .hasMessageContaining("listen '" + text + "' is not host:port");
    }
  }

  @Test
  void builderReportsAllProblems() {
    GrpcTransport.Builder builder =
        NoHelloTimeout.builder().plaintext().advertise("x").peerQueueBytes(0, -1);

    assertThatThrownBy(builder::build)
        .isInstanceOfSatisfying(
            ConfigException.class,
            e ->
                assertThat(e.problems())
                    .containsExactly(
                        "listen=null is not set: give the address to listen on, such as"
                            + " 10.0.0.7:4000",
                        "advertise 'x' is not host:port with a port from 0 to 65535, such as"
                            + " 10.0.0.7:4000 or [::1]:4000",
                        "peerQueueBytes.control=0 is not within 1 to 17179869184",
                        "peerQueueBytes.entries=-1 is not within 1 to 17179869184"));
  }

  @Test
  void clientBuilderReportsAllProblems() {
    GrpcClientTransport.Builder builder =
        GrpcClientTransport.builder().plaintext().maxReplyBytes(0).queueBytes(-5);

    assertThatThrownBy(builder::build)
        .isInstanceOfSatisfying(
            ConfigException.class,
            e ->
                assertThat(e.problems())
                    .containsExactly(
                        "maxReplyBytes=0 is not within 1 to 1073741824",
                        "queueBytes=-5 is not within 1 to 17179869184"));
  }

  @Test
  void malformedMemberAddressIsLoggedAndSkipped() throws IOException {
    try (CapturedWarnings warnings = new CapturedWarnings();
        TestHost host = TestHost.start("n1").serve();
        TestHost other = TestHost.start("n3").serve()) {
      host.transport.peers(
          TestHost.GROUP,
          Map.of(
              NodeId.of("n2"), List.of("nowhere"), other.id, List.of(other.transport.address())));

      assertThat(
              warnings.containing("a member cannot be reached", "address of member n2 'nowhere'"))
          .hasSize(1);
      await().until(() -> host.connected.size() == 1);
    }
  }

  @Test
  void rejectsUseBeforeStartAndSecondStart() throws IOException {
    try (GrpcTransport transport =
        NoHelloTimeout.builder().plaintext().listen("127.0.0.1:0").build()) {
      assertThatThrownBy(transport::address).hasMessageContaining("started first");
      assertThatThrownBy(() -> transport.openGroup(TestHost.GROUP))
          .hasMessageContaining("started first");
    }
    try (TestHost host = TestHost.start("n1")) {
      assertThatThrownBy(() -> host.transport.start(NODE, host))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("started once");
    }
  }

  @Test
  void closeFreesThePort() throws IOException {
    TestHost host = TestHost.start("n1");
    String address = host.transport.address();

    host.close();

    assertThatCode(() ->
            TestHost.start("n1", address, TestHost.CLUSTER, TestHost.MAX_MESSAGE_BYTES).close())
        .doesNotThrowAnyException();
  }

  @Test
  void healthServiceReportsEachGroup() throws IOException {
    try (TestHost host = TestHost.start("n1")) {
      ManagedChannel channel =
          Grpc.newChannelBuilder(
                  "dns:///" + host.transport.address(), InsecureChannelCredentials.create())
              .proxyDetector(_ -> null)
              .build();
      try {
        assertThat(status(channel, "")).isEqualTo(ServingStatus.SERVING);
        assertThatThrownBy(() -> status(channel, "main"))
            .isInstanceOf(StatusRuntimeException.class)
            .hasMessageContaining("NOT_FOUND");

        host.serve();
        assertThat(status(channel, "main")).isEqualTo(ServingStatus.NOT_SERVING);

        host.transport.health(TestHost.GROUP, true);
        assertThat(status(channel, "main")).isEqualTo(ServingStatus.SERVING);

        host.transport.closeGroup(TestHost.GROUP);
        assertThatThrownBy(() -> status(channel, "main")).hasMessageContaining("NOT_FOUND");
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void processReportsServingUntilShutdownBegins() throws IOException {
    try (TestHost host = TestHost.start("n1")) {
      ManagedChannel channel =
          Grpc.newChannelBuilder(
                  "dns:///" + host.transport.address(), InsecureChannelCredentials.create())
              .proxyDetector(_ -> null)
              .build();
      try {
        host.serve();
        host.transport.health(TestHost.GROUP, true);
        assertThat(status(channel, "")).isEqualTo(ServingStatus.SERVING);

        host.transport.leaving();

        assertThat(status(channel, "")).isEqualTo(ServingStatus.NOT_SERVING);
        assertThat(status(channel, "main"))
            .as("a group stays SERVING until it is closed")
            .isEqualTo(ServingStatus.SERVING);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private static ServingStatus status(ManagedChannel channel, String service) {
    return HealthGrpc.newBlockingStub(channel)
        .check(HealthCheckRequest.newBuilder().setService(service).build())
        .getStatus();
  }
}
