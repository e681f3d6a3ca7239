package io.bowline.raft.examples.recipes;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.RaftHost;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.Table;
import java.nio.file.Path;
import java.time.Duration;

final class Bank {
  record Deposit(long account, long cents) {}

  static final Table<Long, Long> CENTS = Table.of("cents", KeyCodec.int64(), Codec.int64());
  static final CommandType<Deposit, Long> DEPOSIT =
      CommandType.of("deposit", JacksonCodec.stable(Deposit.class), Codec.int64());
  static final QueryType<Long, Long> FUNDS = QueryType.of("funds", Codec.int64(), Codec.int64());
  static final RocksService BANK =
      RocksService.of(CENTS) // Every replica applies the commands, in log order.
          .command(DEPOSIT, (in, tx) -> tx.merge(CENTS, in.account(), in.cents(), Long::sum))
          .lookup(FUNDS, (view, account) -> view.get(CENTS, account).orElse(0L));

  public static void main(String[] args) throws Exception {
    var hosts = AutopilotConfig.of("n1=127.0.0.1:7201,n2=127.0.0.1:7202,n3=127.0.0.1:7203");
    var grpc = GrpcTransport.builder().plaintext().listen(args[1]).build();
    var builder = RaftHost.builder().cluster(ClusterId.of("demo")).node(NodeId.of(args[0]));
    var host = builder.transport(grpc).autopilot(hosts.withBootstrap(true)).open();
    grpc.serveAdmin(host); // For the CLI.
    Runtime.getRuntime().addShutdownHook(new Thread(host::close));
    var node = host.group(GroupId.of("bank"), BANK).directory(Path.of(args[0])).open();
    try (var client = node.clientBuilder().timeout(Duration.ofMinutes(1)).open()) {
      client.submitAndWait(DEPOSIT, new Deposit(42, 5)).orElseThrow();
      System.out.println("balance: " + client.readAndWait(FUNDS, 42L).orElseThrow());
    }
    Thread.currentThread().join(); // Serves until Ctrl-C.
  }
}
