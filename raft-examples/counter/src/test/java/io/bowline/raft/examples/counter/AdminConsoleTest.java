package io.bowline.raft.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that each console command runs the corresponding admin operation.
class AdminConsoleTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /// The first leader elects itself at once, and keeps the lead on a busy machine.
  private static final RaftConfig CONFIG =
      RaftConfig.builder().electionTimeout(Duration.ofSeconds(10)).proposalTimeout(TIMEOUT).build();

  @TempDir Path directory;
  private RaftHost first;
  private RaftHost second;
  private RaftNode<?, ?> node;
  private AdminConsole console;

  @BeforeEach
  void open() throws RaftException {
    first = host("n1");
    second = host("n2");
    node = group(first).bootstrap(Membership.of(Member.voter(first.node(), first.address())));
    console = new AdminConsole(node, _ -> {});
    await().atMost(TIMEOUT).until(() -> node.status().join().lastApplied() > 0);
    assertThat(type("describe n1 2 zone=a")).startsWith("done");
  }

  @AfterEach
  void close() {
    // Skip the leadership transfer, which could wait for seconds for a node that has closed.
    for (RaftHost host : List.of(first, second)) {
      host.groups().values().forEach(replica -> replica.close(Duration.ZERO));
      host.close();
    }
  }

  private static RaftHost host(String id) throws RaftException {
    return RaftHost.builder()
        .cluster(ClusterId.of("counter"))
        .node(NodeId.of(id))
        .transport(GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build())
        .open();
  }

  private GroupBuilder<?, ?> group(RaftHost host) {
    return host.group(ClientCommands.GROUP, new Counters())
        .commands(Counters.COMMANDS)
        .replies(Counters.COUNTS)
        .config(CONFIG)
        .directory(directory.resolve(host.node().value()));
  }

  private String type(String line) {
    return console.execute(line).join();
  }

  @Test
  void addsPromotesDemotesAndRemovesNode() throws RaftException {
    group(second).join();

    assertThat(type("add-learner n2 " + second.address())).endsWith("n1 VOTER, n2 LEARNER");
    assertThat(type("remove n2")).startsWith("refused WRONG_ROLE: ");
    assertThat(type("promote n2")).endsWith("n1 VOTER, n2 VOTER");
    assertThat(type("members").lines())
        .satisfiesExactly(
            head -> assertThat(head).endsWith("leader n1, voters that may fail: 0"),
            n1 -> assertThat(n1).contains("n1 VOTER", "priority 2 [zone=a]: leads"),
            n2 -> assertThat(n2).contains("n2 VOTER " + second.address(), "ms ago, REPLICATE"));
    assertThat(type("demote n2")).endsWith("n1 VOTER, n2 LEARNER");
    assertThat(type("remove-learner n2 --at=0")).startsWith("conflict with index");
    assertThat(type("remove-learner n2")).matches("done at index \\d+: n1 VOTER");
  }

  @Test
  void transfersLeadershipToNamedNode() throws RaftException {
    group(second).join();
    assertThat(type("add n2 " + second.address())).startsWith("done");

    assertThat(type("transfer n1")).startsWith("refused SELF: ");
    assertThat(type("transfer n2")).startsWith("done: n2 leads in term ");
    assertThat(type("transfer")).startsWith("refused NOT_LEADER: ");
  }

  @Test
  void setCommandKeepsOtherSettingsAndCancelCommandAbortsMembershipChange() {
    assertThat(type("set sessions 77")).startsWith("done");
    assertThat(type("set session-seconds 5")).startsWith("done");
    CompletableFuture<String> pendingAdd = console.execute("add n2 " + second.address());
    type("cancel");

    assertThat(pendingAdd.join()).startsWith("refused CANCELLED");
    assertThat(node.status().join().membership().settings())
        .extracting("maxSessions", "sessionLifetimeNanos", "maxRepliesPerSession")
        .containsExactly(77, 5_000_000_000L, 4_096);
  }

  @Test
  void reportsInvalidCommandsSettingsAndOptions() {
    assertThat(type("add n2")).isEqualTo("error: invalid command 'add n2'; type help for usage");
    assertThat(type("set colour 3")).contains("error: unknown setting colour");
    assertThat(type("remove n1 --quickly")).contains("unknown option --quickly");
  }
}
