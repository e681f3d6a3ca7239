package io.bowline.raft.testkit.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.safety.CheckerFixture;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.ReplicaState;
import io.bowline.raft.transport.Transport;
import io.bowline.raft.transport.TransportHandler;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SimulatedNetworkTest {
  private static final GroupId GROUP = GroupId.of("g");
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final Simulation simulation = new Simulation(1);
  private final SimulatedNetwork network =
      new SimulatedNetwork(simulation, NetworkSettings.faultFree(), 3);

  SimulatedNetworkTest() {
    network.listen("n0:1", 0);
    network.listen("n1:1", 1);
  }

  /// A host that records its transport's callbacks and accepts any identity in a handshake.
  private final class Host implements TransportHandler {
    private final ProcessLifetime life;
    private final Transport transport;
    private final Incarnation own;
    private final List<String> events = new ArrayList<>();
    private final Map<GroupLink, Peer> peers = new HashMap<>();
    private @Nullable Peer other;
    private @Nullable String refusal;

    Host(int slot, int number) throws IOException {
      life = new ProcessLifetime(slot, number);
      own = new Incarnation(slot, number);
      String address = "n" + slot + ":1";
      transport = network.transport(life, address);
      transport.start(new LocalNode(ClusterId.of("c"), id(slot), 1, 1 << 20), this);
      transport.openGroup(GROUP);
      transport.peers(GROUP, Map.of(id(1 - slot), List.of("n" + (1 - slot) + ":1")));
    }

    boolean send(Message message) {
      return other != null && transport.send(GROUP, other, message);
    }

    void crash() {
      life.end();
      network.crashed(life);
    }

    private ReplicaState self() {
      return new ReplicaState(own, new BootId(1, 1), Founding.FRESH, 7, 1, 1, "here");
    }

    @Override
    public void opened(GroupLink link) {
      link.sendHandshake(new HandshakeMessage.Hello(GROUP, 1, self(), false));
    }

    @Override
    public void handshakeReceived(GroupLink link, HandshakeMessage handshake) {
      if (handshake instanceof HandshakeMessage.Hello hello) {
        recordHello(link, hello.self());
        link.sendHandshake(new HandshakeMessage.Answer(GROUP, 1, self(), false, null));
      } else if (handshake instanceof HandshakeMessage.Answer answer) {
        recordHello(link, answer.self());
        link.sendHandshake(new HandshakeMessage.Confirm(GROUP, 1, null));
      } else {
        admitOrRefuse(link, handshake instanceof HandshakeMessage.Confirm);
      }
    }

    private void recordHello(GroupLink link, ReplicaState theirs) {
      events.add("hello " + link.peer() + " " + theirs.incarnation().low());
      peers.put(link, new Peer(link.peer(), theirs.incarnation()));
    }

    private void admitOrRefuse(GroupLink link, boolean confirms) {
      Peer peer = Objects.requireNonNull(peers.get(link));
      if (refusal != null) {
        link.refuse(refusal);
        return;
      }
      link.admit(peer);
      other = peer;
      if (confirms) {
        link.sendHandshake(new HandshakeMessage.Confirmed(GROUP, 1));
      } else if (link.isForEntries()) {
        events.add("connected " + peer.id());
      }
    }

    @Override
    public void refused(GroupLink link, String reason) {
      events.add("refused " + reason);
    }

    @Override
    public void closed(GroupLink link) {
      events.add("closed");
    }

    @Override
    public void received(GroupId group, Peer from, Message message) {
      events.add(from.incarnation().low() + " says " + message.term());
    }

    @Override
    public void requests(List<ClientRequest> batch, ReplySink replies) {
      events.add("asked " + batch.size());
      replies.reply(
          batch.stream()
              .<ClientReply>map(request -> new ClientReply.Done(request.id(), 5, Payload.EMPTY))
              .toList());
    }
  }

  private static NodeId id(int slot) {
    return NodeId.of("n" + slot);
  }

  private static Message heartbeat(int slot, long term) {
    return new Message.Heartbeat(id(slot), term, 1, 1, 0, 0);
  }

  private static List<String> receivedMessages(Host host) {
    return host.events.stream().filter(line -> line.contains("says")).toList();
  }

  @Test
  void handshakePrecedesMessagesOnEveryConnection() throws IOException {
    Host a = new Host(0, 1);
    Host b = new Host(1, 1);

    assertThat(a.send(heartbeat(0, 1))).isFalse();
    simulation.run(SECOND);

    assertThat(a.events)
        .containsExactlyInAnyOrder(
            "hello n1 1", "hello n1 1", "hello n1 1", "hello n1 1", "connected n1");
    assertThat(b.events).hasSize(5);
    assertThat(a.send(heartbeat(0, 1))).isTrue();
  }

  @Test
  void deliversRequestsAndReplies() throws IOException {
    Host a = new Host(0, 1);
    Host b = new Host(1, 1);
    simulation.run(SECOND);
    EntryBatch batch =
        EntryBatch.builder(new EntryId(1, 2), 1, 1, 0)
            .add(EntryType.COMMAND, new byte[] {1})
            .build();

    a.send(heartbeat(0, 1));
    a.send(new Message.AppendEntries(id(0), 2, 1, EntryId.ZERO, batch, 0));
    b.send(new Message.HeartbeatReply(id(1), 3, 1, 1, 0, false, 0, false));
    b.send(new Message.AppendReply(id(1), 4, 1, true, 1, 1, List.of()));
    simulation.run(SECOND);

    assertThat(receivedMessages(b)).containsExactlyInAnyOrder("1 says 1", "1 says 2");
    assertThat(receivedMessages(a)).containsExactlyInAnyOrder("1 says 3", "1 says 4");
  }

  @Test
  void noMessagePassesOnARefusedConnection() throws IOException {
    Host a = new Host(0, 1);
    Host b = new Host(1, 1);
    b.refusal = "unknown peer";
    simulation.run(SECOND);

    assertThat(a.send(heartbeat(0, 1))).isFalse();
    assertThat(a.events).doesNotContain("connected n1");
    assertThat(network.counts().refusals).isPositive();
  }

  @Test
  void orderedModeDeliversInOrderAfterShortPartition() throws IOException {
    Host a = new Host(0, 1);
    Host b = new Host(1, 1);
    simulation.run(SECOND);
    a.send(heartbeat(0, 1));
    network.block(0, 1, true);
    for (int term = 2; term <= 9; term++) {
      a.send(heartbeat(0, term));
    }
    simulation.run(Duration.ofMillis(1));
    a.send(heartbeat(0, 10));

    network.block(0, 1, false);
    a.send(heartbeat(0, 11));
    simulation.run(SECOND);

    List<String> expected = new ArrayList<>();
    for (int term = 1; term <= 11; term++) {
      expected.add("1 says " + term);
    }
    assertThat(receivedMessages(b)).isEqualTo(expected);
  }

  @Test
  void reconnectsAfterLongPartition() throws IOException {
    Host a = new Host(0, 1);
    Host b = new Host(1, 1);
    simulation.run(SECOND);
    network.block(0, 1, true);
    a.send(heartbeat(0, 1));
    simulation.run(Duration.ofSeconds(20));

    assertThat(a.send(heartbeat(0, 2))).isFalse();
    network.heal();
    simulation.run(SECOND);

    assertThat(a.events.stream().filter("connected n1"::equals)).hasSize(2);
    assertThat(a.send(heartbeat(0, 3))).isTrue();
    simulation.run(SECOND);
    assertThat(receivedMessages(b)).containsExactly("1 says 3");
  }

  @Test
  void restartedPeerAnnouncesItsNewIdentityInTheHandshake() throws IOException {
    Host a = new Host(0, 1);
    Host old = new Host(1, 1);
    simulation.run(SECOND);
    a.send(heartbeat(0, 1));
    old.crash();
    Host fresh = new Host(1, 2);
    simulation.run(Duration.ofSeconds(10));

    fresh.send(heartbeat(1, 5));
    simulation.run(SECOND);

    assertThat(receivedMessages(old)).isEmpty();
    assertThat(a.events).contains("hello n1 2");
    assertThat(receivedMessages(a)).containsExactly("2 says 5");
  }

  @Test
  void datagramsAreLostReorderedAndDuplicated() throws IOException {
    network.settings(new NetworkSettings(false, 0, 5_000_000, 1 << 20));
    network.rates().loss = 0.1;
    network.rates().duplicates = 0.2;
    Host a = new Host(0, 1);
    Host b = new Host(1, 1);
    simulation.run(Duration.ofSeconds(5));
    assertThat(a.send(heartbeat(0, 0))).isTrue();
    for (int term = 1; term <= 500; term++) {
      a.send(heartbeat(0, term));
    }
    simulation.run(Duration.ofSeconds(60));

    List<Long> terms =
        receivedMessages(b).stream()
            .map(line -> Long.parseLong(line.substring(line.lastIndexOf(' ') + 1)))
            .toList();
    assertThat(terms.stream().distinct().count()).isBetween(400L, 490L);
    assertThat(terms.size() - terms.stream().distinct().count()).isBetween(50L, 150L);
    assertThat(terms).isNotEqualTo(terms.stream().sorted().toList());
  }

  @Test
  void reopenedGroupReceivesNoCopyFromABrokenConnection() throws IOException {
    network.settings(new NetworkSettings(false, 0, 5_000_000, 1 << 20));
    Host a = new Host(0, 1);
    Host b = new Host(1, 1);
    simulation.run(Duration.ofSeconds(5));
    network.rates().stale = 1;
    for (int term = 1; term <= 20; term++) {
      a.send(heartbeat(0, term));
    }
    network.breakBetween(0, 1);
    simulation.run(Duration.ofSeconds(30));
    List<String> before = receivedMessages(b);
    assertThat(before).as("messages and some of their copies").hasSizeBetween(21, 39);

    b.transport.closeGroup(GROUP);
    b.transport.openGroup(GROUP);
    simulation.run(Duration.ofSeconds(31));

    assertThat(receivedMessages(b)).isEqualTo(before);
  }

  @Test
  void sendFailsWhileQueueIsFull() throws IOException {
    network.settings(new NetworkSettings(true, 0, 1_000_000, 1_000));
    Host a = new Host(0, 1);
    new Host(1, 1);
    simulation.run(SECOND);

    int sent = 0;
    while (a.send(heartbeat(0, sent)) && sent < 1_000) {
      sent++;
    }

    assertThat(sent).isBetween(5, 30);
    simulation.run(SECOND);
    assertThat(a.send(heartbeat(0, 0))).isTrue();
  }

  @Test
  void traceHashDependsOnMessageBytes() throws IOException {
    List<Long> hashes = new ArrayList<>();
    for (int run = 0; run < 3; run++) {
      SimulatedNetworkTest world = new SimulatedNetworkTest();
      Host a = world.new Host(0, 1);
      world.new Host(1, 1);
      world.simulation.run(SECOND);
      a.send(heartbeat(0, run < 2 ? 6 : 7));
      world.simulation.run(SECOND);
      hashes.add(world.simulation.trace().hash());
    }

    assertThat(hashes.get(0)).isEqualTo(hashes.get(1)).isNotEqualTo(hashes.get(2));
  }

  private static final class Client implements ClientTransport.Listener {
    private final List<String> events = new ArrayList<>();

    @Override
    public void opened() {
      events.add("opened");
    }

    @Override
    public void replies(List<ClientReply> replies) {
      events.add("answered " + replies.size());
    }

    @Override
    public void writable() {
      events.add("writable");
    }

    @Override
    public void closed(String reason) {
      events.add("closed");
    }
  }

  @Test
  void clientConnectionWorksUntilNodeCrashes() throws IOException {
    Host a = new Host(0, 1);
    Client client = new Client();
    ClientTransport.Connection connection =
        network.clientTransport(new ProcessLifetime(2, 1)).connect("n0:1", client);

    assertThat(connection.send(List.of(new ClientRequest.Query(1, GROUP, 5, Payload.EMPTY))))
        .isFalse();
    simulation.run(SECOND);
    assertThat(connection.send(List.of(new ClientRequest.Query(1, GROUP, 5, Payload.EMPTY))))
        .isTrue();
    simulation.run(SECOND);
    a.crash();
    simulation.run(Duration.ofSeconds(6));

    assertThat(client.events).containsExactly("opened", "answered 1", "closed");
    assertThat(connection.send(List.of())).isFalse();
  }

  @Test
  void clientConnectionToDeadNodeCloses() {
    Client client = new Client();
    network.clientTransport(new ProcessLifetime(2, 1)).connect("n0:1", client);

    simulation.run(SECOND);

    assertThat(client.events).containsExactly("closed");
  }

  @Test
  void undetectedEntryCorruptionFailsTheRun() throws IOException {
    Host dialer = new Host(0, 1);
    Host acceptor = new Host(1, 1);
    SimulatedTransport from = Objects.requireNonNull(network.endpoint(dialer.life.slot()));
    SimulatedTransport to = Objects.requireNonNull(network.endpoint(acceptor.life.slot()));
    Message append =
        new Message.AppendEntries(
            id(0), 1, 1, EntryId.ZERO, CheckerFixture.commands(1, 1, 1, 7), 0);
    byte[] intact = network.envelopes.encode(new SimulatedNetwork.Envelope(GROUP, append));
    byte[] flipped = intact.clone();
    // Corrupt the last byte of the entries, just before the eight-byte commit index.
    flipped[flipped.length - Long.BYTES - 1] ^= 1;

    new SimulatedConnection(network, from, to, true).arrivedCorrupt(true, flipped);
    new SimulatedConnection(network, from, to, true)
        // Only log entries have checksums that must detect corruption. A corrupt message without
        // entries is dropped without being decoded, so the run does not fail.
        .arrivedCorrupt(false, intact);
    CheckerFixture.assertViolation(
        "CORRUPT_FRAME",
        () -> new SimulatedConnection(network, from, to, true).arrivedCorrupt(true, intact));
  }

  private static Message largeAppend(long term) {
    EntryBatch batch =
        EntryBatch.builder(new EntryId(1, term), 1, 7_000, 0)
            .add(EntryType.COMMAND, new byte[7_000])
            .build();
    return new Message.AppendEntries(id(0), term, 1, EntryId.ZERO, batch, 0);
  }

  @Test
  void bandwidthLimitQueuesEntriesUntilHealed() throws IOException {
    Host a = new Host(0, 1);
    Host b = new Host(1, 1);
    simulation.run(SECOND);
    network.limitBandwidth(0, 1, 10_000);

    a.send(largeAppend(1));
    a.send(largeAppend(2));
    a.send(heartbeat(0, 3));
    simulation.run(SECOND);
    assertThat(receivedMessages(b)).containsExactly("1 says 3", "1 says 1");

    network.heal();
    simulation.run(Duration.ofMillis(20));
    assertThat(receivedMessages(b)).endsWith("1 says 2");
  }

  @Test
  void largeMessageLossSparesSmallMessages() throws IOException {
    Host a = new Host(0, 1);
    Host b = new Host(1, 1);
    simulation.run(SECOND);
    network.dropLargerThan(0, 1, 1_000);

    assertThat(a.send(largeAppend(1))).isTrue();
    a.send(heartbeat(0, 2));
    network.heal();
    a.send(largeAppend(3));
    simulation.run(SECOND);

    assertThat(receivedMessages(b)).containsExactlyInAnyOrder("1 says 2", "1 says 3");
  }
}
