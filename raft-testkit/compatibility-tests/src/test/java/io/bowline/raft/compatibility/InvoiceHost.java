package io.bowline.raft.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.CallPerformer;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.compatibility.GoldenDisaster.Layout;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.CallTable;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.storage.StorageOptions;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;

/// A host of a service that charges invoices from its second version on. The third only marks each
/// receipt, from application level 3. The same class file runs on the last release and on this
/// build.
final class InvoiceHost implements AutoCloseable {
  /// Each invoice's receipts, which are empty until it is settled.
  private static final Table<String, String> RECEIPTS =
      Table.of("receipts", KeyCodec.utf8(), Codec.utf8());

  private static final CommandType<String, Boolean> BILL =
      CommandType.of("bill", Codec.utf8(), Codec.bool()).since(2);
  private static final QueryType<String, String> LIST =
      QueryType.of("list", Codec.utf8(), Codec.utf8());
  private static final RocksService FIRST_VERSION =
      RocksService.of(RECEIPTS)
          .command(CommandType.of("ping", Codec.bool(), Codec.bool()), (_, _) -> true)
          .scan(LIST, (view, _) -> view.scan(RECEIPTS).toList().toString());

  /// The versions from the second on.
  static final class Charging {
    static final CallTable<String, String> CHARGES =
        CallTable.of("charges", Codec.utf8(), Codec.utf8());

    static GroupBuilder<Command, Reply> group(
        RaftHost host, int version, CallPerformer.Body<String, String> gateway) {
      RocksService service =
          FIRST_VERSION
              .applicationLevel(version)
              .command(BILL, Charging::bill)
              .calls(CHARGES, Charging::settle);
      return host.group(GroupId.of("main"), service).performing(CHARGES.by(gateway));
    }

    static GroupBuilder<Command, Reply> groupOverHttp(RaftHost host, int version, String url) {
      return group(
          host,
          version,
          (key, invoice) -> {
            try (InputStream in = URI.create(url + invoice + "?" + key).toURL().openStream()) {
              return new String(in.readAllBytes(), UTF_8);
            }
          });
    }

    private static boolean bill(String invoice, RocksTransaction tx) {
      if (tx.get(RECEIPTS, invoice).isEmpty()) {
        tx.put(RECEIPTS, invoice, "");
        CHARGES.start(tx, "key-" + invoice, invoice);
      }
      return true;
    }

    private static void settle(String invoice, String receipt, RocksTransaction tx) {
      if (receipt.equals("held") && tx.get(RECEIPTS, "release").isEmpty()) {
        throw new Rejection("the receipt waits for the invoice named release");
      }
      tx.merge(RECEIPTS, invoice, receipt + (tx.applicationLevel() < 3 ? "" : "!"), String::concat);
    }
  }

  private final RaftHost host;
  private final RaftNode<Command, Reply> node;

  InvoiceHost(
      Path directory,
      Layout layout,
      String list,
      String id,
      Function<RaftHost, GroupBuilder<Command, Reply>> group)
      throws Exception {
    Membership members = Membership.parse(list);
    GrpcTransport transport =
        GrpcTransport.builder().plaintext().listen(members.address(NodeId.of(id))).build();
    host =
        RaftHost.builder()
            .cluster(ClusterId.of("invoices"))
            .node(NodeId.of(id))
            .transport(transport)
            .open();
    transport.serveAdmin(host);
    boolean isNew = !Files.exists(Files.createDirectories(directory).resolve("main"));
    StorageOptions options = StorageOptions.defaults().withSegmentBytes(64 << 10);
    var main = group.apply(host).directory(directory.resolve("main"));
    if (layout == Layout.HOST) {
      var shared = host.directory(directory.resolve("shared"), options, (_, _) -> main);
      main.storage(shared.place(GroupId.of("main")));
    } else {
      main.storageOptions(options);
    }
    node = isNew ? main.bootstrap(members) : main.resume();
  }

  /// Arguments: `DIRECTORY MEMBERS ID VERSION GATEWAY_URL LAYOUT`.
  public static void main(String[] args) throws Exception {
    int version = Integer.parseInt(args[3]);
    Function<RaftHost, GroupBuilder<Command, Reply>> group =
        host ->
            version == 1
                ? host.group(GroupId.of("main"), FIRST_VERSION)
                : Charging.groupOverHttp(host, version, args[4]);
    try (var host =
        new InvoiceHost(Path.of(args[0]), Layout.valueOf(args[5]), args[1], args[2], group)) {
      CounterProcess.serve(host::answer);
    }
  }

  String answer(String... request) {
    return String.valueOf(
        switch (request[0]) {
          case "bill" -> node.propose(BILL, request[1]).join();
          case "list" ->
              node.readStale(LIST, "").join() instanceof Outcome.Committed<String> read
                  ? read.reply()
                  : "unavailable";
          case "isLeader" -> node.isLeader();
          case "transfer" -> node.admin().transfer(NodeId.of(request[1])).join();
          case "level" -> node.status().join().membership().settings().featureLevel();
          case "raiseFeature" -> node.admin().raiseFeatureLevel(Membership.FEATURE_LEVEL).join();
          case "raise" -> node.admin().raiseApplicationLevel(Integer.parseInt(request[1])).join();
          default -> throw new IllegalArgumentException("unknown request " + List.of(request));
        });
  }

  @Override
  public void close() {
    host.close();
  }
}
