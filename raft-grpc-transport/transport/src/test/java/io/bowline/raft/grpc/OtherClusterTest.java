package io.bowline.raft.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests callers that are given, or discover, the address of a namesake of their group.
class OtherClusterTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir Path directory;
  private final List<RaftHost> hosts = new ArrayList<>();

  @AfterEach
  void close() {
    hosts.forEach(RaftHost::close);
  }

  private RaftHost host(String cluster) throws RaftException {
    GrpcTransport transport = GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build();
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of(cluster))
            .node(NodeId.of("n" + hosts.size()))
            .transport(transport)
            .open();
    transport.serveAdmin(host);
    hosts.add(host);
    return host;
  }

  private GroupBuilder<String, Long> group(RaftHost host, String name) {
    return host.group(GroupId.of(name), new WordCountStateMachine())
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .config(StableLeader.config().build())
        .directory(directory.resolve(host.node() + name));
  }

  private RaftNode<String, Long> leader(RaftHost host, String name) throws RaftException {
    RaftNode<String, Long> node = StableLeader.startAlone(host, group(host, name));
    node.propose("first").join().orElseThrow();
    return node;
  }

  private static Outcome<Long> write(RaftClientBuilder<String, Long> builder, RaftHost... to)
      throws InterruptedException {
    List<String> addresses = List.of(to).stream().map(RaftHost::address).toList();
    try (RaftClient<String, Long> client = builder.addresses(addresses).timeout(PATIENCE).open()) {
      return client.submitAndWait("word");
    }
  }

  @Test
  void nodesClientRefusesANamesakeEvenInAClusterOfTheSameName() throws Exception {
    RaftHost own = host("production");
    RaftHost other = host("production");
    RaftNode<String, Long> node = leader(own, "g");
    RaftNode<String, Long> namesake = leader(other, "g");

    assertThat(write(node.clientBuilder(), other).toString()).contains("OtherFounding");
    for (long count = 1; count <= 8; count++) {
      assertThat(write(node.clientBuilder(), other, own).orElseThrow()).isEqualTo(count);
    }
    assertThat(namesake.propose("word").join().orElseThrow()).isEqualTo(1);
  }

  @Test
  void joiningNodesClientLeavesNoEntryInAnotherCluster() throws Exception {
    RaftNode<String, Long> joining = group(host("production"), "g").join();
    RaftHost staging = host("staging");
    RaftNode<String, Long> namesake = leader(staging, "g");
    long commitIndex = namesake.status().join().commitIndex();

    assertThat(write(joining.clientBuilder(), staging).toString())
        .contains("NotCommitted", "belongs to cluster staging, not production");
    assertThat(namesake.status().join().commitIndex()).isEqualTo(commitIndex);
  }

  @Test
  void nodesBuilderCanBeGivenAnotherGroupOrCluster() throws Exception {
    RaftHost own = host("production");
    RaftHost staging = host("staging");
    RaftNode<String, Long> node = leader(own, "g");
    leader(own, "sibling");
    leader(staging, "g");
    leader(staging, "remote");

    assertThat(write(node.clientBuilder().group(GroupId.of("sibling")), own).hasReply()).isTrue();
    RaftClientBuilder<String, Long> remote = node.clientBuilder().group(GroupId.of("remote"));
    assertThat(write(remote, staging).toString()).contains("NotCommitted", "not production");
    assertThat(write(remote.cluster(ClusterId.of("staging")), staging).hasReply()).isTrue();
    assertThat(write(node.clientBuilder().cluster(ClusterId.of("staging")), staging).hasReply())
        .isTrue();
    assertThat(write(node.clientBuilder().cluster(ClusterId.of("test")), own, staging).toString())
        .contains("NotCommitted", ", not test");
  }

  @Test
  void plaintextClientMustNameItsCluster() throws Exception {
    RaftHost staging = host("staging");
    leader(staging, "g");
    try (GrpcClientTransport transport = GrpcClientTransport.plaintext()) {
      RaftClientBuilder<String, Long> builder =
          RaftClient.builder()
              .group(GroupId.of("g"))
              .commands(Codec.utf8())
              .replies(Codec.int64())
              .transport(transport);

      assertThatThrownBy(() -> write(builder, staging))
          .isInstanceOf(ConfigException.class)
          .hasMessageContaining("cluster=null");
      assertThat(write(builder.cluster(ClusterId.of("staging")), staging).orElseThrow()).isOne();
    }
  }

  @Test
  void surveyDoesNotFollowAMembersAddressIntoAnotherCluster() throws Exception {
    RaftHost own = host("production");
    RaftHost staging = host("staging");
    leader(staging, "g");
    group(own, "g")
        .bootstrap(
            Membership.of(
                Member.voter(own.node(), own.address()),
                Member.voter(staging.node(), staging.address())));

    try (GrpcAdmin admin = GrpcAdmin.plaintext()) {
      Survey survey = Survey.of(admin, List.of(own.address()), "g", PATIENCE);

      assertThat(survey.hosts()).extracting(host -> host.getCluster()).containsOnly("production");
      assertThat(survey.answers())
          .anyMatch(answer -> answer.failure().contains("belongs to cluster staging"));
    }
  }
}
