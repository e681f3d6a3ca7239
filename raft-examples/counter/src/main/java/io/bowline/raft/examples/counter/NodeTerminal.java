package io.bowline.raft.examples.counter;

import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotStatus;
import io.bowline.raft.fixtures.ParentLink;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;

/// Serves status and admin commands on a node's stdin, for an operator or a parent process.
public final class NodeTerminal {
  private NodeTerminal() {}

  /// Blocks until the process is terminated or, in child mode, until the parent closes stdin.
  static void serve(RaftHost host, RaftNode<?, ?> node, Counters counters, boolean child)
      throws IOException, InterruptedException {
    // Close the host on SIGTERM and Ctrl-C, so that a leader transfers leadership and clients do
    // not have to wait for an election timeout.
    Runtime.getRuntime().addShutdownHook(new Thread(host::close, "stop"));
    if (child) {
      AdminConsole console = new AdminConsole(node, System.err::println);
      ParentLink.serve(request ->
          switch (request) {
            case "status" ->
                report(node, counters) + " repaired=" + host.scrubStatus().repairedFiles();
            case "snapshot" -> node.snapshot().join().toString();
            default -> console.execute(request).join().replace("\n", " | ");
          });
      return;
    }

    System.out.println("serving " + node.group() + "; type help, or stop it with Ctrl-C");
    readCommands(new AdminConsole(node, System.out::println));
    new CountDownLatch(1).await(); // keep serving after stdin is closed
  }

  /// Reads commands without waiting for their results, so that a pending one can be cancelled.
  private static void readCommands(AdminConsole console) {
    Scanner lines = new Scanner(System.in, StandardCharsets.UTF_8);
    while (lines.hasNextLine()) {
      String line = lines.nextLine();
      if (!line.isBlank()) {
        var _ = console.execute(line).thenAccept(System.out::println);
      }
    }
  }

  /// Returns the node's status as one line of `name=value` pairs for the parent process.
  public static String report(RaftNode<?, ?> node, Counters counters) {
    NodeStatus status = node.status().join();
    SnapshotStatus.Newest snapshot = status.snapshots().newest();
    List<Counters.Count> all = counters.query(new Counters.Command("", Long.MAX_VALUE));
    return String.join(
        " ",
        "node=" + status.self(),
        "role=" + status.role(),
        "term=" + status.term(),
        "leader=" + status.leader(),
        "durable=" + status.durableIndex(),
        "commit=" + status.commitIndex(),
        "applied=" + status.lastApplied(),
        "named="
            + status.membership().members().stream().filter(m -> m.incarnation() != null).count(),
        "members=" + status.membershipIndex(),
        "serves=" + status.service().trouble().isEmpty(),
        "removed=" + status.removedAt().orElse(0),
        "snapshot=" + (snapshot == null ? 0 : snapshot.index()),
        "counters=" + all.size(),
        "fingerprint=" + all.hashCode());
  }
}
