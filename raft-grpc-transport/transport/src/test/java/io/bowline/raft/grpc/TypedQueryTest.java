package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Accounts.BALANCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.grpc.Accounts.Deposit;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.SnapshotOutcome;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests queries that have their own request and reply types, on one node.
class TypedQueryTest {
  private static final GroupId GROUP = GroupId.of("accounts");

  @TempDir Path directory;
  private RaftHost host;
  private Membership members;

  @BeforeEach
  void openHost() throws Exception {
    host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(NodeId.of("n1"))
            .transport(GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build())
            .open();
    members = Membership.of(Member.voter(host.node(), host.address()));
  }

  @AfterEach
  void closeHost() {
    host.close();
  }

  @Test
  void localAndRemoteQueriesSeeTheStateRestoredFromAJsonSnapshot() throws Exception {
    try (RaftNode<Deposit, Long> node = group(new Accounts()).bootstrap(members);
        var client = node.openClient()) {
      assertThat(client.submitAndWait(new Deposit("zoë", 5)).orElseThrow()).isEqualTo(5);
      assertThat(node.snapshot().join()).isInstanceOf(SnapshotOutcome.Taken.class);
    }
    RaftNode<Deposit, Long> node = group(new Accounts()).resume();
    try (var client = node.openClient()) {
      assertThat(client.readAndWait(BALANCE, "zoë").orElseThrow()).isEqualTo(5);
      assertThat(client.read(BALANCE, "").join().orElseThrow()).isZero();
      assertThat(node.read(BALANCE, "zoë", ReadMode.linearizable()).join().orElseThrow())
          .isEqualTo(5);
    }
  }

  @Test
  void invalidRequestsAreRefusedAndTheNodeKeepsServing() throws Exception {
    RaftNode<Deposit, Long> node = group(new Accounts()).bootstrap(members);
    try (var client = node.clientBuilder().commands(Codec.utf8()).open()) {
      QueryType<String, String> owner = QueryType.of("owner", Codec.utf8(), Codec.utf8());
      assertRefused(client.readAndWait(owner, "a"), "no handler for query 'owner'", "[balance]");
      assertRefused(client.queryAndWait("{\"account\":\"a\"}"), "only typed queries");
      assertRefused(client.submitAndWait("{\"cents\":1}"), "cannot decode the command");
      assertThat(client.readAndWait(BALANCE, "a").orElseThrow()).isZero();
    }
  }

  @Test
  void replyOfAStateMachineWithoutTypedQueriesIsNotMistakenForAnAnswer() throws Exception {
    try (var client =
        host.group(GROUP, new WordCountStateMachine())
            .commands(Codec.utf8())
            .replies(Codec.int64())
            .config(StableLeader.config().build())
            .directory(directory)
            .bootstrap(members)
            .openClient()) {
      assertRefused(client.readAndWait(BALANCE, "a"), "no handler for query 'balance'");
    }
  }

  @Test
  void duplicateQueryNameIsRefusedBeforeAnyFileIsCreated() {
    Accounts duplicated =
        new Accounts() {
          @Override
          public List<QueryType.Handler<?, ?>> queryHandlers() {
            return List.of(BALANCE.handledBy(_ -> 1L), BALANCE.handledBy(_ -> 2L));
          }
        };

    assertThatThrownBy(() -> group(duplicated).bootstrap(members))
        .hasMessageContaining("query 'balance' twice");
    assertThat(directory).isEmptyDirectory();
  }

  private GroupBuilder<Deposit, Long> group(Accounts accounts) {
    return host.group(GROUP, accounts)
        .commands(Accounts.COMMANDS)
        .replies(Codec.int64())
        .config(StableLeader.config().build())
        .directory(directory);
  }

  private static void assertRefused(Outcome<?> outcome, String... reasons) {
    assertThat(outcome).isInstanceOf(Outcome.NotCommitted.class).asString().contains(reasons);
  }
}
