package io.bowline.raft.examples.recipes;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftHost;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;

final class Counter implements StateMachine<Long, Long>, Snapshottable {
  private static final String MEMBERS = "n1=127.0.0.1:7301,n2=127.0.0.1:7302,n3=127.0.0.1:7303";
  private static final String USAGE = "usage: Counter bootstrap|resume|join ID HOST:PORT";

  private long total;

  @Override
  public void apply(CommittedBatch<Long, Long> batch) {
    while (batch.next()) { // Every replica applies the same commands, in log order.
      total += batch.command();
      batch.reply(total);
    }
  }

  @Override
  public Long query(Long unused) {
    return total;
  }

  @Override
  public StateSnapshot snapshot() {
    return out -> new DataOutputStream(out).writeLong(total);
  }

  @Override
  public void restore(InputStream in) throws IOException {
    total = new DataInputStream(in).readLong();
  }

  static void main(String[] args) throws Exception {
    if (args.length != 3) {
      throw new IllegalArgumentException(USAGE);
    }
    var grpc = GrpcTransport.builder().plaintext().listen(args[2]).build();
    var builder = RaftHost.builder().cluster(ClusterId.of("plain")).node(NodeId.of(args[1]));
    try (RaftHost host = builder.transport(grpc).open()) {
      grpc.serveAdmin(host); // For the CLI.
      var group = host.group(GroupId.of("counter"), new Counter());
      group.commands(Codec.int64()).replies(Codec.int64()).directory(Path.of("data", args[1]));
      switch (args[0]) {
        case "bootstrap" -> group.bootstrap(Membership.parse(MEMBERS));
        case "resume" -> group.resume();
        case "join" -> group.join();
        default -> throw new IllegalArgumentException(USAGE);
      }
      Runtime.getRuntime().addShutdownHook(new Thread(host::close));
      Thread.currentThread().join(); // Serves until Ctrl-C or SIGTERM.
    }
  }
}
