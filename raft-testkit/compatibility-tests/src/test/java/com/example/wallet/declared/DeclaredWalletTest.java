package com.example.wallet.declared;

import static com.example.wallet.declared.WalletV2.CLOSE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.example.wallet.declared.WalletV2.Open;
import com.example.wallet.declared.WalletV2.Pay;
import com.example.wallet.declared.WalletV2.Receipt;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.LocalCluster;
import io.bowline.raft.grpc.LocalCluster.Service;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Checks what docs/guide/releases.md says about its recipes, old clients and rollbacks.
@Tag("slow")
class DeclaredWalletTest {
  private static final Service<Command, Reply> VERSION_1 = node -> node.group(WalletV1.SERVICE);
  private static final Service<Command, Reply> VERSION_2 = node -> node.group(WalletV2.SERVICE);
  private static final Service<Command, Reply> VERSION_3 = node -> node.group(WalletV3.SERVICE);

  private Service<Command, Reply> version = VERSION_1;

  @SimTest(upgrade = true, seeds = 4, nodes = 3, clients = 2)
  void version2AgreesWithVersion1(SimCluster cluster) {
    var released =
        ServiceUnderTest.of(WalletV1.SERVICE::inMemory)
            .recoveredBy(RocksStateMachine::afterCrash)
            .asking(DeclaredWalletTest::oldCommand);
    cluster.run(
        ServiceUnderTest.of(WalletV2.SERVICE::inMemory)
            .recoveredBy(RocksStateMachine::afterCrash)
            .asking(DeclaredWalletTest::newCommand)
            .upgradedFrom(released));
  }

  @SimTest(upgrade = true, seeds = 2, nodes = 3, clients = 2)
  void version3AgreesWithVersion2(SimCluster cluster) {
    var released =
        ServiceUnderTest.of(WalletV2.SERVICE::inMemory)
            .recoveredBy(RocksStateMachine::afterCrash)
            .asking(DeclaredWalletTest::newCommand);
    cluster.run(
        ServiceUnderTest.of(WalletV3.SERVICE::inMemory)
            .recoveredBy(RocksStateMachine::afterCrash)
            .asking(DeclaredWalletTest::newCommand)
            .upgradedFrom(released));
  }

  @Test
  void version2ChangesNothingBeforeTheRaise() throws Exception {
    try (var nodes = startWithTwoAccounts()) {
      deploy(nodes, VERSION_2);
      var client = nodes.client();

      assertInvalid(client.submitAndWait(CLOSE, "b"), "level");
      assertInvalid(client.submitAndWait(WalletV2.PAY, new Pay("a", "b", 1, "rent")), "level");
      assertThat(payAsOldClient(client, "a", 10).orElseThrow().balance()).isEqualTo(1_990);
      assertThat(payAsOldClient(client, "b", 800).orElseThrow().balance()).isEqualTo(1_210);

      deploy(nodes, VERSION_1);
      assertThat(payAsOldClient(client, "b", 10).orElseThrow().balance()).isEqualTo(1_200);
    }
  }

  @Test
  void raiseEnablesTheChangesAndEndsRollbacks() throws Exception {
    try (var nodes = startWithTwoAccounts()) {
      deploy(nodes, VERSION_2);
      raise(nodes, 2);
      var client = nodes.client();

      assertInvalid(payAsOldClient(client, "b", 800), "the limit is 500 cents");
      assertInvalid(payAsOldClient(client, "a", 10), "cannot pay itself");
      assertThat(payAsOldClient(client, "b", 500).orElseThrow().balance()).isEqualTo(1_500);
      assertThat(client.submitAndWait(WalletV2.PAY, new Pay("a", "b", 1, "rent")).orElseThrow())
          .isEqualTo(new Receipt(1_499, "rent"));
      assertThat(client.submitAndWait(CLOSE, "b").orElseThrow()).isEqualTo(501);

      assertThatThrownBy(() -> deploy(nodes, VERSION_1))
          .hasMessageContaining("needs application level");
    }
  }

  @Test
  void version3StartsOnlyAfterTheRaiseAndCanBeRolledBack() throws Exception {
    try (var nodes = startWithTwoAccounts()) {
      var client = nodes.client();
      payAsOldClient(client, "b", 800).orElseThrow();
      assertThatThrownBy(() -> deploy(nodes, VERSION_3))
          .hasMessageContaining("oldestApplicationLevel=2");

      deploy(nodes, VERSION_2);
      raise(nodes, 2);
      payAsOldClient(client, "b", 1).orElseThrow();
      deploy(nodes, VERSION_3);
      assertThat(payAsOldClient(client, "b", 1).orElseThrow().balance()).isEqualTo(1_198);

      deploy(nodes, VERSION_2);
      assertThat(client.readAndWait(WalletV2.BALANCE, "b").orElseThrow()).isEqualTo(802);
    }
  }

  @Test
  void commandIsRemovedInTwoReleases() throws Exception {
    try (var nodes = startWithTwoAccounts()) {
      var client = nodes.client();
      deploy(nodes, VERSION_2);
      raise(nodes, 2);
      client.submitAndWait(CLOSE, "b").orElseThrow();

      deploy(
          nodes,
          node ->
              node.group(WalletV2.SERVICE.applicationLevel(3))
                  .admit((_, command) -> !command.is(CLOSE)));
      raise(nodes, 3);
      assertInvalid(client.submitAndWait(CLOSE, "a"), "does not admit");

      var withoutClose =
          RocksService.withoutSafeguards().command(WalletV2.OPEN, (in, _) -> in.cents());
      deploy(nodes, node -> node.group(withoutClose.applicationLevel(3).oldestApplicationLevel(3)));
      assertInvalid(client.submitAndWait(CLOSE, "a"), "close");
      assertThat(client.submitAndWait(WalletV2.OPEN, new Open("c", "cy", 5)).orElseThrow())
          .isEqualTo(5);
    }
  }

  private LocalCluster<Command, Reply> startWithTwoAccounts() throws Exception {
    LocalCluster<Command, Reply> nodes = LocalCluster.start(1, node -> version.describe(node));
    nodes.client().submitAndWait(WalletV1.OPEN, new WalletV1.Open("a", "ada", 2_000)).orElseThrow();
    nodes.client().submitAndWait(WalletV1.OPEN, new WalletV1.Open("b", "bob", 0)).orElseThrow();
    return nodes;
  }

  private void deploy(LocalCluster<Command, Reply> nodes, Service<Command, Reply> next) {
    version = next;
    nodes.nodes().forEach(nodes::restart);
  }

  private static void raise(LocalCluster<Command, Reply> nodes, int level) throws Exception {
    // A restarted leader refuses the change until it has committed an entry.
    nodes.client().readAndWait(WalletV2.BALANCE, "a").orElseThrow();
    assertThat(nodes.node(nodes.leader()).admin().raiseApplicationLevel(level).join())
        .isInstanceOf(MembershipOutcome.Done.class);
  }

  private static Outcome<WalletV1.Receipt> payAsOldClient(
      RaftClient<Command, Reply> client, String to, long cents) throws Exception {
    return client.submitAndWait(WalletV1.PAY, new WalletV1.Pay("a", to, cents));
  }

  private static void assertInvalid(Outcome<?> outcome, String reason) {
    assertThat(outcome)
        .isInstanceOfSatisfying(
            Outcome.NotCommitted.class,
            refused ->
                assertThat(refused.refusal())
                    .isInstanceOf(Refusal.Invalid.class)
                    .asString()
                    .contains(reason));
  }

  private static Command oldCommand(RandomGenerator random) {
    return random.nextInt(3) == 0
        ? WalletV1.OPEN.command(new WalletV1.Open(account(random), "ada", 100_000))
        : WalletV1.PAY.command(
            new WalletV1.Pay(account(random), account(random), random.nextLong(1_000)));
  }

  private static Command newCommand(RandomGenerator random) {
    String reference = random.nextBoolean() ? "rent" : null;
    return switch (random.nextInt(10)) {
      case 0 -> CLOSE.command(account(random));
      case 1 -> WalletV2.START_FILL.command("");
      case 2, 3, 4 -> WalletV2.OPEN.command(new Open(account(random), "bob", 100_000));
      default ->
          WalletV2.PAY.command(
              new Pay(account(random), account(random), random.nextLong(1_000), reference));
    };
  }

  private static String account(RandomGenerator random) {
    return "account" + random.nextInt(4);
  }
}
