package io.bowline.raft.examples.counter;

import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotStatus;
import io.bowline.raft.examples.lab.ParentLink;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;

/** Answers a node's parent or its operator while its process serves. */
final class NodeReports {
  private NodeReports() {}

  /** Until a signal ends the process, or a child's parent goes. */
  static void serve(RaftHost host, RaftNode<?, ?> node, Counters counters, boolean child)
      throws IOException, InterruptedException {
    // on SIGTERM and Ctrl-C: a leader that is closed hands over, and nobody waits for an election
    Runtime.getRuntime().addShutdownHook(new Thread(host::close, "stop"));
    if (child) {
      AdminConsole console = new AdminConsole(node, System.err::println);
      ParentLink.serve(
          question ->
              switch (question) {
                case "status" -> report(node, counters);
                case "snapshot" -> node.snapshot().join().toString();
                default -> console.answer(question).join().replace("\n", " | ");
              });
      return;
    }

    System.out.println("serving " + node.group() + "; type help, or stop it with Ctrl-C");
    listen(new AdminConsole(node, System.out::println));
    new CountDownLatch(1).await(); // it needs no terminal to serve
  }

  /** Reads on while a wish runs, which may be cancelled. */
  private static void listen(AdminConsole console) {
    Scanner lines = new Scanner(System.in, StandardCharsets.UTF_8);
    while (lines.hasNextLine()) {
      String line = lines.nextLine();
      if (!line.isBlank()) {
        var unused = console.answer(line).thenAccept(System.out::println);
      }
    }
  }

  /** The line that {@code lab.Report} reads. */
  static String report(RaftNode<?, ?> node, Counters counters) {
    NodeStatus status = node.status().join();
    SnapshotStatus.Newest snapshot = status.snapshots().newest();
    List<Counters.Count> all = counters.query(new Counters.Command("", Long.MAX_VALUE));
    return "node="
        + status.self()
        + " role="
        + status.role()
        + " term="
        + status.term()
        + " leader="
        + status.leader()
        + " commit="
        + status.commitIndex()
        + " applied="
        + status.lastApplied()
        + " named="
        + status.membership().members().stream().filter(m -> m.incarnation() != null).count()
        + " members="
        + status.membershipIndex()
        + " removed="
        + status.removedAt().orElse(0)
        + " snapshot="
        + (snapshot == null ? 0 : snapshot.index())
        + " counters="
        + all.size()
        + " fingerprint="
        + all.hashCode();
  }
}
