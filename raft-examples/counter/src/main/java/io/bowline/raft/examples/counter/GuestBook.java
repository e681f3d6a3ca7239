package io.bowline.raft.examples.counter;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftHost;
import io.bowline.raft.StateMachine;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;

/** Counts visits. Start three processes with "0 first", "1 first" and "2 first"; type names. */
final class GuestBook implements StateMachine<String, Long> {
  private final Map<String, Long> visits = new HashMap<>();

  @Override
  public void apply(CommittedBatch<String, Long> batch) { // Runs on every replica, in log order.
    while (batch.next()) {
      batch.reply(visits.merge(batch.command(), 1L, Long::sum));
    }
  }

  @Override
  public Long query(String guest) {
    return visits.getOrDefault(guest, 0L);
  }

  public static void main(String[] args) throws Exception {
    List<String> addresses = List.of("127.0.0.1:7200", "127.0.0.1:7201", "127.0.0.1:7202");
    Member[] members = new Member[3];
    Arrays.setAll(members, i -> Member.voter(NodeId.of("n" + i), addresses.get(i)));
    Member self = members[Integer.parseInt(args[0])];
    GroupId book = GroupId.of("book");
    var transport = GrpcTransport.builder().plaintext().listen(self.address()).build();
    var hosts = RaftHost.builder().cluster(ClusterId.of("guests")).transport(transport);
    var clients = RaftClient.builder().group(book).commands(Codec.utf8()).replies(Codec.int64());

    try (var host = hosts.node(self.id()).open();
        var clientTransport = GrpcClientTransport.plaintext();
        var client = clients.addresses(addresses).transport(clientTransport).open()) {
      var group = host.group(book, new GuestBook()).commands(Codec.utf8()).replies(Codec.int64());
      group.directory(Path.of("target", "guests", self.id().value()));
      if (args.length > 1) {
        group.bootstrap(Membership.of(members)); // First start only.
      } else {
        group.resume();
      }
      Scanner guests = new Scanner(System.in, UTF_8);
      while (guests.hasNextLine()) {
        System.out.println(client.submitAndWait(guests.nextLine()));
      }
    }
  }
}
