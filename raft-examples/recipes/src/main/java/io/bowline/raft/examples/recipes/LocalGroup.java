package io.bowline.raft.examples.recipes;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Three nodes in this process, with real sockets and disks, and a client that prints its calls. */
final class LocalGroup implements AutoCloseable {
  private static final GroupId GROUP = GroupId.of("recipe");

  final RaftClient<String, String> client;

  private final Path directory = Files.createTempDirectory("bowline-recipe");
  private final List<RaftHost> hosts = new ArrayList<>();
  private final GrpcClientTransport transport = GrpcClientTransport.plaintext();

  LocalGroup(Supplier<TextMachine<?>> machine) throws IOException, RaftException {
    Membership members = threeVoters();
    for (Member self : members.members()) {
      RaftHost host =
          RaftHost.builder()
              .cluster(ClusterId.of("recipes"))
              .node(self.id())
              .transport(GrpcTransport.builder().plaintext().listen(self.address()).build())
              .open();
      hosts.add(host);
      host.group(GROUP, machine.get())
          .commands(Codec.utf8())
          .replies(Codec.utf8())
          .directory(directory.resolve(self.id().value()))
          .bootstrap(members);
    }
    client =
        RaftClient.builder()
            .group(GROUP)
            .commands(Codec.utf8())
            .replies(Codec.utf8())
            .addresses(members.members().stream().map(Member::address).toList())
            .transport(transport)
            // The timeout is long because the first call has to wait until the new group has
            // formed.
            .timeout(Duration.ofMinutes(1))
            .open();
  }

  private static Membership threeVoters() throws IOException {
    try (ServerSocket a = new ServerSocket(0);
        ServerSocket b = new ServerSocket(0);
        ServerSocket c = new ServerSocket(0)) {
      return Membership.of(voter("n1", a), voter("n2", b), voter("n3", c));
    }
  }

  private static Member voter(String id, ServerSocket free) {
    return Member.voter(NodeId.of(id), "127.0.0.1:" + free.getLocalPort());
  }

  Outcome.Committed<String> write(String command) {
    return show(command, client.submit(command));
  }

  Outcome.Committed<String> read(String query) {
    return show(query, client.query(query));
  }

  /** Waits for the call to complete, and prints the request with its reply. */
  Outcome.Committed<String> show(String request, CompletableFuture<Outcome<String>> call) {
    if (!(call.join() instanceof Outcome.Committed<String> done)) {
      throw new IllegalStateException(
          "the request '" + request + "' failed: it ended with " + call.join());
    }
    System.out.printf("%-34s -> %s%n", request, done.reply());
    return done;
  }

  @Override
  public void close() throws IOException {
    client.close();
    transport.close();
    hosts.forEach(RaftHost::close);
    MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
  }
}
