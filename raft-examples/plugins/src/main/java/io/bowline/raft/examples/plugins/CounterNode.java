package io.bowline.raft.examples.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.examples.plugins.sqlite.SqliteStorageProvider;
import io.bowline.raft.examples.plugins.transport.Network;
import io.bowline.raft.examples.plugins.transport.StreamTransport;
import io.bowline.raft.examples.plugins.transport.TcpNetwork;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;

/// One replica of the counter, with the example transport and storage.
///
/// The CLI needs gRPC, so the node takes these commands on its standard input instead. It answers
/// each with one line, and stops at the end of the input.
///
/// - `leads`: whether this node is the leader.
/// - `read`: the total, from a linearizable read on this replica.
/// - `restored`: the index of the snapshot that it last restored, or 0.
/// - `add ID ADDRESS`: on the leader, adds a node that was started with `join`.
public final class CounterNode implements RaftListener {
  /// The byte streams of all nodes and clients.
  static final Network NETWORK = new TcpNetwork();

  static final ClusterId CLUSTER = ClusterId.of("plugins");
  static final GroupId GROUP = GroupId.of("counter");

  private static final String USAGE =
      "usage: CounterNode ID HOST:PORT DIRECTORY (ID=HOST:PORT,... | resume | join)";

  /// Far below the default, so that a short run takes snapshots and compacts its log.
  private static final int SNAPSHOT_EVERY_LOG_BYTES = 16 << 10;

  private volatile long restoredIndex;

  private CounterNode() {}

  /// Runs a node. The last argument lists the members at a group's first start.
  public static void main(String[] args) throws IOException, RaftException {
    if (args.length != 4) {
      System.err.println(USAGE);
      System.exit(2);
    }
    new CounterNode().run(NodeId.of(args[0]), args[1], Path.of(args[2]), args[3]);
  }

  private void run(NodeId id, String address, Path directory, String start)
      throws IOException, RaftException {
    StreamTransport transport = new StreamTransport(NETWORK, address);
    try (RaftHost host = RaftHost.builder().cluster(CLUSTER).node(id).transport(transport).open()) {
      GroupBuilder<Long, Long> group =
          host.group(GROUP, new Counter())
              .commands(Codec.int64())
              .replies(Codec.int64())
              .storage(new SqliteStorageProvider(directory))
              .snapshots(SnapshotConfig.defaults().withEveryLogBytes(SNAPSHOT_EVERY_LOG_BYTES))
              .listener(this);
      RaftNode<Long, Long> node =
          switch (start) {
            case "resume" -> group.resume();
            case "join" -> group.join();
            default -> group.bootstrap(Membership.parse(start));
          };
      BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        System.out.println(execute(node, line.strip().split(" +", -1)));
      }
    }
  }

  private Object execute(RaftNode<Long, Long> node, String[] words) {
    if (words.length == 3 && words[0].equals("add")) {
      try {
        return node.admin().add(NodeId.of(words[1]), words[2]).join().toString().replace('\n', ' ');
      } catch (IllegalArgumentException e) {
        return e;
      }
    }
    return switch (words[0]) {
      case "leads" -> node.isLeader();
      case "restored" -> restoredIndex;
      case "read" -> {
        Outcome<Long> outcome = node.read(0L, ReadMode.anyMember()).join();
        yield outcome instanceof Outcome.Committed ? outcome.orElseThrow() : outcome;
      }
      default -> "unknown command: use leads, read, restored or add ID ADDRESS";
    };
  }

  @Override
  public void stateRestored(long index) {
    restoredIndex = index;
  }
}
