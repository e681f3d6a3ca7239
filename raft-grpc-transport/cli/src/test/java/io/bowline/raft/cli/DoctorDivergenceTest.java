package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.ComparableState;
import io.bowline.raft.DurableState;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.StateRecord;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests `doctor`, `status` and the raise against three hosts that diverge and then halt.
@Tag("slow")
@Timeout(120)
class DoctorDivergenceTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir Path directory;
  private final List<RaftHost> hosts = new ArrayList<>();
  private final List<GrpcTransport> transports = new ArrayList<>();
  private final List<State> states = new ArrayList<>();
  private final List<RaftNode<String, String>> nodes = new ArrayList<>();

  private static class PlainState implements StateMachine<String, String> {
    @Override
    public void apply(CommittedBatch<String, String> batch) {
      if (batch.next()) {
        throw new IllegalStateException("no command is valid");
      }
    }

    @Override
    public String query(String query) {
      return "";
    }
  }

  private static class State extends PlainState implements ComparableState {
    volatile int value;
    volatile int version = 1;
    volatile boolean isUnreadable;
    volatile Runnable onHash = () -> {};

    @Override
    public StateSnapshot canonicalForm() {
      int captured = value;
      return StateSnapshot.isolated(out -> {
        onHash.run();
        if (isUnreadable) {
          throw new IOException("checksum mismatch");
        }
        out.write(captured);
      });
    }

    @Override
    public int canonicalVersion() {
      return version;
    }
  }

  /// A release that holds the same bytes as its peers, but cannot decode them.
  private static final class MismatchedState extends State implements DurableState {
    volatile boolean isNoticed = true;

    @Override
    public void apply(CommittedBatch<String, String> batch) {
      super.apply(batch);
      store(batch.records());
    }

    @Override
    public Optional<String> tableProblem() {
      return isNoticed ? Optional.of("cannot read table 'loans'") : Optional.empty();
    }

    @Override
    public List<StateRecord> stored() {
      return List.of();
    }

    @Override
    public void store(List<StateRecord> changes) {}

    @Override
    public StateSnapshot snapshot() {
      return canonicalForm();
    }

    @Override
    public void restore(InputStream in) throws IOException {
      value = in.read();
    }
  }

  private void start() throws Exception {
    for (String id : List.of("n1", "n2", "n3")) {
      startHost(id);
    }
    openGroups(1);
  }

  private RaftHost startHost(String id) throws Exception {
    GrpcTransport grpc = GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build();
    RaftHost host =
        RaftHost.builder().cluster(ClusterId.of("c")).node(NodeId.of(id)).transport(grpc).open();
    hosts.add(host);
    transports.add(grpc);
    grpc.serveAdmin(host);
    return host;
  }

  private void openGroups(int level) throws Exception {
    Membership members =
        Membership.of(
            hosts.stream()
                .map(host -> Member.voter(host.node(), host.address()))
                .toArray(Member[]::new));
    for (RaftHost host : hosts) {
      State state = new State();
      states.add(state);
      boolean isStored = Files.exists(directory.resolve(host.node().value()));
      var group = group(host, state).applicationLevel(level);
      nodes.add(isStored ? group.resume() : group.bootstrap(members));
    }
  }

  private GroupBuilder<String, String> group(RaftHost host, StateMachine<String, String> state) {
    return host.group(GroupId.of("g"), state)
        .commands(Codec.utf8())
        .replies(Codec.utf8())
        .directory(directory.resolve(host.node().value()));
  }

  private void resumeUpgraded(int member) {
    try {
      nodes.set(member, group(hosts.get(member), states.get(member)).applicationLevel(2).resume());
    } catch (RaftException e) {
      throw new AssertionError(e);
    }
  }

  /// Forms the group at application level 1, and reopens every member with support for level 2.
  private void startAndUpgrade() throws Exception {
    start();
    awaitOutput("findings: none", "doctor");
    nodes.forEach(RaftNode::close);
    nodes.clear();
    states.clear();
    openGroups(2);
  }

  @AfterEach
  void stop() {
    hosts.forEach(RaftHost::close);
  }

  private CommandOutput run(String... words) {
    return CommandOutput.of(
        Stream.concat(
                Stream.of(words), Stream.of("--plaintext", "--nodes", hosts.getFirst().address()))
            .toArray(String[]::new));
  }

  /// Retries, because an election makes a comparison inconclusive.
  private void awaitOutput(String expected, String... words) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(run(words).out()).containsPattern(expected));
  }

  @Test
  void failedHashIsAFindingUntilAHashSucceeds() throws Exception {
    start();
    awaitOutput("findings: none", "doctor", "--compare-state");

    states.get(1).isUnreadable = true;
    awaitOutput("(?m)^- .*not compared: .*n2: .*checksum mismatch", "doctor", "--compare-state");
    assertThat(run("doctor", "--compare-state").exit()).isEqualTo(1);
    awaitOutput("g n2: comparison has been failing .*checksum mismatch", "status");
    assertThat(run("doctor").exit()).isEqualTo(1);

    states.get(1).isUnreadable = false;
    awaitOutput("findings: none", "doctor", "--compare-state");
  }

  @Test
  void namesTheOddReplicaAndShowsAHaltedLeader() throws Exception {
    start();
    awaitOutput("the state at index \\d+ is equal on n1, n2, n3", "doctor", "--compare-state");
    assertThat(run("doctor", "--compare-state", "--watch").exit()).isEqualTo(2);

    states.get(1).value = 1;
    states.get(1).version = 2;
    awaitOutput(
        "is equal on n1, n3 \\[states_equal]\\R.*not compared: n2: it hashed version 2",
        "doctor",
        "--compare-state");
    assertThat(run("doctor").out()).doesNotContain("diverged");

    states.get(1).version = 1;
    String finding = "n2 differs from n1 and n3 in the state at .* docs/operations/diverged.md";
    awaitOutput(finding, "doctor", "--compare-state");
    awaitOutput(finding, "doctor");
    assertThat(run("doctor").exit()).isEqualTo(1);

    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> {
          nodes.stream().filter(RaftNode::isLeader).forEach(node -> node.propose("x").join());
          assertThat(run("status").out()).containsPattern("g +n\\d +halted .*the node has halted");
        });
  }

  @Test
  void raiseRefusesDivergedReplicasUnlessTheComparisonIsSkipped() throws Exception {
    startAndUpgrade();
    states.get(1).value = 1;

    // The group has no leader yet, which must not let the raise through.
    CommandOutput refused = run("admin", "raise-application-level", "2", "--force");

    assertThat(refused.out()).contains("refused DIVERGED", "n2", "--skip-comparison");
    assertThat(refused.exit()).isEqualTo(1);
    assertThat(nodes).allMatch(node -> node.applicationLevel() == 1);
    assertThat(run("admin", "raise-application-level", "2", "--skip-comparison").exit()).isZero();
    assertThat(run("admin", "raise-application-level", "2").exit()).as("a repeated raise").isZero();
  }

  @Test
  void raiseRefusesATableMismatchAlthoughTheStatesAreEqual() throws Exception {
    startAndUpgrade();
    nodes.get(1).close();
    states.set(1, new MismatchedState());
    resumeUpgraded(1);
    awaitOutput("(?s)is equal on n1, n2, n3.*table_mismatch", "doctor", "--compare-state");

    CommandOutput refused = run("admin", "raise-application-level", "2");

    assertThat(refused.out()).contains("refused TABLE_MISMATCH", "n2", "table 'loans'");
    assertThat(refused.exit()).isEqualTo(1);
    assertThat(nodes).allMatch(node -> node.applicationLevel() == 1);
    assertThat(run("admin", "raise-application-level", "2", "--skip-comparison").exit()).isZero();
  }

  @Test
  void raiseRefusesATableMismatchThatItsOwnComparisonFinds() throws Exception {
    startAndUpgrade();
    nodes.get(1).close();
    MismatchedState state = new MismatchedState();
    state.isNoticed = false;
    states.set(1, state);
    resumeUpgraded(1);
    awaitOutput("is equal on n1, n2, n3", "doctor", "--compare-state");
    state.onHash = () -> state.isNoticed = true;

    CommandOutput refused = run("admin", "raise-application-level", "2");

    assertThat(refused.out()).contains("refused TABLE_MISMATCH", "n2");
    assertThat(nodes).allMatch(node -> node.applicationLevel() == 1);
  }

  @Test
  void raiseComparesAgainIfAMemberDoesNotReportItsTableChecks() throws Exception {
    startAndUpgrade();
    awaitOutput("is equal on n1, n2, n3", "doctor", "--compare-state");
    int follower = nodes.get(1).isLeader() ? 2 : 1;
    nodes.get(follower).close();
    MismatchedState state = new MismatchedState();
    state.isNoticed = false;
    states.set(follower, state);
    resumeUpgraded(follower);
    awaitOutput("is equal on n1, n2, n3", "doctor", "--compare-state");

    // The follower keeps replicating, but is hidden from the command until the next comparison.
    RaftHost empty = startHost("n4");
    GrpcTransport transport = transports.get(follower);
    state.onHash =
        () -> {
          state.isNoticed = true;
          transport.serveAdmin(empty);
        };
    states.getFirst().onHash =
        () -> states.getFirst().onHash = () -> transport.serveAdmin(hosts.get(follower));

    assertThat(run("admin", "raise-application-level", "2").out())
        .contains("refused TABLE_MISMATCH");
    assertThat(nodes).allMatch(node -> node.applicationLevel() == 1);
  }

  @Test
  void raiseDoesNotOmitAMemberThatIsStillRestarting() throws Exception {
    startAndUpgrade();
    nodes.get(2).close();
    states.set(2, new State());
    states.get(2).value = 1;
    awaitOutput("is equal on n1, n2", "doctor", "--compare-state");

    // If the others were compared without it, the member would be back in time for the raise.
    states.get(0).onHash = () -> resumeUpgraded(2);
    assertThat(run("admin", "raise-application-level", "2", "--within", "3s").out())
        .contains("refused TOO_OLD", "n3");

    states.get(0).onHash = () -> {};
    resumeUpgraded(2);
    assertThat(run("admin", "raise-application-level", "2").out()).contains("n3 differs");
  }

  @Test
  void raiseDoesNotOmitAReplicaThatIsBusyWithAnotherComparison() throws Exception {
    startAndUpgrade();
    awaitOutput("is equal on n1, n2, n3", "doctor", "--compare-state");
    states.get(1).value = 1;

    var other = nodes.get(1).admin().within(PATIENCE).hashState(1_000_000, _ -> {});
    assertThat(run("admin", "raise-application-level", "2", "--within", "2s").out())
        .contains("refused NOT_HASHED", "another comparison");

    other.cancel(false);
    assertThat(run("admin", "raise-application-level", "2").out()).contains("n2 differs");
  }

  @Test
  void refusedRaiseNamesAReplicaThatItCouldNotCompare() throws Exception {
    startAndUpgrade();
    states.get(1).value = 1;
    states.get(2).version = 2;

    CommandOutput refused = run("admin", "raise-application-level", "2");

    assertThat(refused.out()).contains("refused DIVERGED");
    assertThat(refused.err()).contains("n3: it hashed version 2");
  }

  @Test
  void raiseNeedsNoComparisonOnceNoReplicaIsComparable() throws Exception {
    startAndUpgrade();
    resumeNotComparable(0);
    resumeNotComparable(1);
    assertThat(run("admin", "raise-application-level", "2").out()).contains("refused NOT_COMPARED");

    resumeNotComparable(2);
    CommandOutput raised = run("admin", "raise-application-level", "2");

    assertThat(raised.exit()).as(raised.out()).isZero();
    await().atMost(PATIENCE).until(() -> nodes.getFirst().applicationLevel() == 2);
  }

  private void resumeNotComparable(int member) throws RaftException {
    nodes.get(member).close();
    nodes.set(member, group(hosts.get(member), new PlainState()).applicationLevel(2).resume());
  }

  @Test
  void raiseRefusesIfItCannotCompareAReplica() throws Exception {
    startAndUpgrade();
    states.get(1).value = 1;
    states.get(1).version = 2;

    CommandOutput refused = run("admin", "raise-application-level", "2");

    assertThat(refused.out()).contains("refused NOT_COMPARED", "n2: it hashed version 2");
    assertThat(nodes).allMatch(node -> node.applicationLevel() == 1);
    assertThat(run("admin", "raise-application-level", "2", "--skip-comparison").exit()).isZero();
  }
}
