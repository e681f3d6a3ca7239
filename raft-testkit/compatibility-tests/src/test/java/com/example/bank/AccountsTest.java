package com.example.bank;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.raft.RaftHost;
import io.bowline.raft.grpc.LocalCluster;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The samples of docs/guide/state-machine.md and docs/guide/testing.md.
@Tag("slow")
class AccountsTest {
  private static final CommandType<String, Long> CLOSE =
      CommandType.of("close", Codec.utf8(), Codec.int64()).since(2);
  private static final RocksService VERSION_2 =
      Accounts.SERVICE.command(
          CLOSE, (account, tx) -> tx.remove(Accounts.CENTS, account).orElse(0L));

  @Test
  void nextLeaderAnswersFromRocksDb() throws Exception {
    try (var nodes = LocalCluster.start(3, node -> node.group(Accounts.SERVICE))) {
      nodes.client().submitAndWait(Accounts.DEPOSIT, new Accounts.Deposit("us/bob", 7));
      nodes.isolate(nodes.leader());
      assertEquals(7, nodes.client().readAndWait(Accounts.GET, "us/bob").orElseThrow());
    }
  }

  static long use(RaftHost host, Path directory) throws Exception {
    var node = host.group(GroupId.of("accounts"), Accounts.SERVICE).directory(directory).open();
    try (var client = node.openClient()) {
      client.submitAndWait(Accounts.DEPOSIT, new Accounts.Deposit("eu/ada", 5)).orElseThrow();
      return client.readAndWait(Accounts.SUM, "eu/").orElseThrow();
    }
  }

  @Tag("long")
  @SimTest(upgrade = true, nodes = 3, clients = 1)
  void survivesItsRelease(SimCluster cluster) {
    var released =
        ServiceUnderTest.of(Accounts.SERVICE)
            .asking(_ -> Accounts.DEPOSIT.command(new Accounts.Deposit("ada", 5)));
    cluster.run(
        ServiceUnderTest.of(VERSION_2).asking(_ -> CLOSE.command("ada")).upgradedFrom(released));
  }

  @Test
  void newCommandWorksAfterARollingUpgrade() {
    SimulatedCluster cluster = SimulatedCluster.of(3);
    var accounts =
        cluster.serve(
            ServiceUnderTest.of(VERSION_2).upgradedFrom(ServiceUnderTest.of(Accounts.SERVICE)));
    for (NodeId node : cluster.nodes()) {
      cluster.upgrade(node);
      accounts.write(Accounts.DEPOSIT, new Accounts.Deposit("ada", 5));
    }
    cluster.settle();
    cluster.change(new MemberChange.RaiseApplicationLevel(2));
    assertEquals(15, accounts.write(CLOSE, "ada"));
  }
}
