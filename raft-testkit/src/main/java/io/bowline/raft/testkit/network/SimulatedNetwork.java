package io.bowline.raft.testkit.network;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.ClientRequest;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.simulation.Life;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.Simulation;
import io.bowline.raft.transport.GroupWord;
import io.bowline.raft.transport.Transport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The network between the machines. Each message is encoded and decoded; connections are made, say
 * hello, break and are made again, as the transport's contract has it. Machines have slots: nodes
 * first, clients behind them.
 */
public final class SimulatedNetwork {
  /** All that passes between nodes, as bytes. */
  record Envelope(GroupId group, Message message) {}

  /** A batch of a client's questions. */
  record Asked(List<ClientRequest> batch) {}

  /** A batch of answers to them. */
  record Answered(List<ClientReply> batch) {}

  /** Sees each message that a living node hands to its transport. */
  public interface Observer {
    void sent(int from, int to, Message message);

    /** The transport has not taken what was just sent, and its sender knows. */
    default void refused(int from, int to, Message message) {}

    /** It is handed to the receiver's node. */
    default void received(int from, int to, boolean fromTheDead, Message message) {}

    /** What it has just received says something else than was meant. */
    default void misheard(int from, int to) {}

    /** A client is told that a bound is reached. */
    default void overloaded(int client, Refusal.Overloaded over) {}
  }

  private final Simulation simulation;
  private final Prng random;
  private final int[][] blocked;
  private final int[][] slowness;
  private final int[][] silent;
  private final int[] refusing;
  private final int[] holding;
  private final boolean[][] delaying;
  private final List<OneWayPipe.Arrival> parked = new ArrayList<>();
  private final NetworkFaultRates rates;
  private final Prng mishaps;
  private final Map<String, Integer> slots = new LinkedHashMap<>();
  private final @Nullable SimulatedTransport[] endpoints;
  private final List<SimulatedConnection> connections = new ArrayList<>();
  private final List<SimulatedClientTransport.Stream> streams = new ArrayList<>();
  private final MessageObservers observers = new MessageObservers();
  private final NetworkCounts counts = new NetworkCounts();
  private final InvalidNumberInjector absurd;
  private NetworkSettings settings;
  private long messages;
  private boolean healed;

  final RecordCodec<Envelope> envelopes = RecordCodec.of(Envelope.class);
  final RecordCodec<GroupWord> words = RecordCodec.of(GroupWord.class);
  final RecordCodec<Asked> requests = RecordCodec.of(Asked.class);
  final RecordCodec<Answered> replies = RecordCodec.of(Answered.class);

  /** Between so many machines. */
  public SimulatedNetwork(Simulation simulation, NetworkSettings settings, int machines) {
    this.simulation = simulation;
    this.settings = settings;
    this.random = simulation.random("network");
    this.rates = new NetworkFaultRates(machines);
    this.absurd = new InvalidNumberInjector(machines);
    this.blocked = new int[machines][machines];
    this.slowness = new int[machines][machines];
    this.silent = new int[machines][machines];
    this.refusing = new int[machines];
    this.holding = new int[machines];
    this.delaying = new boolean[machines][machines];
    this.mishaps = random.split("mishaps");
    this.endpoints = new SimulatedTransport[machines];
  }

  /** Says that this address is that machine's. */
  public void listen(String address, int slot) {
    slots.put(address, slot);
  }

  public void observe(Observer observer) {
    observers.add(observer);
  }

  public void unobserve(Observer observer) {
    observers.remove(observer);
  }

  /** A transport for one life of a node. */
  public Transport transport(Life life, String address) {
    return new SimulatedTransport(this, life, address);
  }

  /** A transport for one life of a client. */
  public ClientTransport clientTransport(Life life) {
    return new SimulatedClientTransport(this, life);
  }

  public void settings(NetworkSettings changed) {
    settings = changed;
  }

  public NetworkSettings settings() {
    return settings;
  }

  public NetworkFaultRates rates() {
    return rates;
  }

  /** Decides what meets a mishap; apart from {@link #random}, so that delays stay as they were. */
  Prng mishaps() {
    return mishaps;
  }

  public NetworkCounts counts() {
    return counts;
  }

  /** Numbers the messages, for who looks on. */
  long nextMessage() {
    return ++messages;
  }

  Simulation simulation() {
    return simulation;
  }

  Prng random() {
    return random;
  }

  /** The first address at which that machine tries each peer of the group. */
  public Map<NodeId, String> dialledBy(int slot) {
    SimulatedTransport endpoint = endpoint(slot);
    return endpoint == null ? Map.of() : endpoint.book().first(Names.GROUP);
  }

  // Faults.

  /** One more fault blocks what the one sends to the other, or one less. */
  public void block(int from, int to, boolean more) {
    if (healed && more) {
      return;
    }
    boolean before = isBlocked(from, to);
    blocked[from][to] = Math.max(0, blocked[from][to] + (more ? 1 : -1));
    if (isBlocked(from, to) == before) {
      return;
    }
    pathChanged(from, to);
  }

  private void pathChanged(int from, int to) {
    for (SimulatedConnection connection : List.copyOf(connections)) {
      connection.pathChanged(from, to);
    }
    for (SimulatedClientTransport.Stream stream : List.copyOf(streams)) {
      stream.pathChanged(from, to);
    }
  }

  /** Blocks it, whatever is undone later. */
  public void cutForGood(int from, int to) {
    healed = false;
    block(from, to, true);
    healed = true;
    blocked[from][to] = Integer.MAX_VALUE / 2;
  }

  /** Multiplies the delay from one to the other; 0 or 1 is none. */
  public void slow(int from, int to, int factor) {
    slowness[from][to] = factor;
  }

  /** What the one sends to the other vanishes and no keep-alive tells; a reset ends it. */
  public void halfOpen(int from, int to, boolean more) {
    if (healed && more) {
      return;
    }
    silent[from][to] = Math.max(0, silent[from][to] + (more ? 1 : -1));
    if (!more) {
      breakBetween(from, to);
    }
  }

  boolean isSilent(int from, int to) {
    return silent[from][to] > 0;
  }

  /** Their connections break, whoever has dialled; both dial again. */
  public void breakBetween(int from, int to) {
    for (SimulatedConnection connection : List.copyOf(connections)) {
      if (connection.isBetween(from, to)) {
        connection.breakNow();
      }
    }
  }

  /** Nobody reaches that machine with a new connection. */
  public void refuse(int slot, boolean more) {
    refusing[slot] = Math.max(0, refusing[slot] + (more ? 1 : -1));
  }

  boolean refuses(int slot) {
    return refusing[slot] > 0;
  }

  /** What that machine sends is held; all of it arrives when it is over. */
  public void hold(int slot, boolean more) {
    if (healed && more) {
      return;
    }
    holding[slot] = Math.max(0, holding[slot] + (more ? 1 : -1));
    releaseParked();
  }

  /** What the one sends to the other is held; all of it arrives when it is over. */
  public void delay(int from, int to, boolean held) {
    delaying[from][to] = held && !healed;
    releaseParked();
  }

  private boolean isHeld(OneWayPipe.Arrival arrival) {
    return holding[arrival.from()] > 0 || delaying[arrival.from()][arrival.to()];
  }

  private void releaseParked() {
    for (OneWayPipe.Arrival arrival : List.copyOf(parked)) {
      if (!isHeld(arrival)) {
        parked.remove(arrival);
        simulation.at(simulation.now(), arrival);
      }
    }
  }

  /** Takes what must not arrive yet; false if it may. */
  boolean parks(OneWayPipe.Arrival arrival) {
    if (!isHeld(arrival)) {
      return false;
    }
    parked.add(arrival);
    counts.parked++;
    return true;
  }

  /** What machines say that cannot be. */
  public InvalidNumberInjector absurd() {
    return absurd;
  }

  /** All paths are open and as fast as they were. */
  public void heal() {
    healed = true;
    absurd.truth();
    rates.clear();
    for (int slot = 0; slot < holding.length; slot++) {
      refusing[slot] = 0;
      holding[slot] = Math.min(1, holding[slot]);
      hold(slot, false);
    }
    for (int from = 0; from < blocked.length; from++) {
      for (int to = 0; to < blocked.length; to++) {
        delay(from, to, false);
        blocked[from][to] = Math.min(1, blocked[from][to]);
        block(from, to, false);
        slow(from, to, 0);
        if (isSilent(from, to)) {
          silent[from][to] = 1;
          halfOpen(from, to, false);
        }
        pathChanged(from, to); // what was sent while it was slow is not late any more
      }
    }
  }

  /** After a while without faults: paths may be cut again, and are what they were before. */
  public void failsAgain(NetworkSettings before) {
    healed = false;
    settings = before;
  }

  public boolean isBlocked(int from, int to) {
    return blocked[from][to] > 0;
  }

  /** Whether no fault touches what the one sends to the other now. */
  public boolean isWhole(int from, int to) {
    boolean isHeld = holding[from] > 0 || delaying[from][to];
    boolean isOpen = !isBlocked(from, to) && !isSilent(from, to) && !refuses(to);
    return isOpen && !isHeld && slowness[from][to] <= 1;
  }

  /** Whether this message is dropped by who should send it. */
  boolean failsToSend(SimulatedTransport sender, SimulatedTransport receiver) {
    double probability = rates.failures[sender.slot()][receiver.slot()];
    boolean failed = probability > 0 && mishaps.chance(probability);
    counts.failed += failed ? 1 : 0;
    return failed;
  }

  /** Of one message on that path, now. */
  long delay(int from, int to) {
    long delay = settings.minDelayNanos() + random.exponential(settings.meanDelayNanos());
    return delay * Math.max(1, slowness[from][to]);
  }

  // What transports ask.

  void opened(SimulatedTransport endpoint) {
    endpoints[endpoint.life().slot()] = endpoint;
  }

  @Nullable SimulatedTransport endpoint(int slot) {
    SimulatedTransport endpoint = endpoints[slot];
    return endpoint == null || endpoint.isGone() ? null : endpoint;
  }

  @Nullable Integer slotOf(String address) {
    return slots.get(address);
  }

  /** Who looks on. */
  public MessageObservers observers() {
    return observers;
  }

  void made(SimulatedConnection connection) {
    counts.connections++;
    connections.add(connection);
  }

  void broken(SimulatedConnection connection) {
    counts.breaks++;
    connections.remove(connection);
  }

  void made(SimulatedClientTransport.Stream stream) {
    streams.add(stream);
  }

  void broken(SimulatedClientTransport.Stream stream) {
    streams.remove(stream);
  }

  /** The process died: its machine answers what comes with a reset, in most cases soon. */
  public void crashed(Life life) {
    for (SimulatedConnection connection : List.copyOf(connections)) {
      if (connection.isOf(life)) {
        connection.breakAfter(random.nextInt(10) == 0 ? seconds(5) : seconds(0.02));
      }
    }
    for (SimulatedClientTransport.Stream stream : List.copyOf(streams)) {
      if (stream.isOf(life)) {
        stream.breakAfter(random.nextInt(10) == 0 ? seconds(5) : seconds(0.02));
      }
    }
  }

  /** Machines that run again answer for processes that are gone: connections to those break now. */
  public void resetToTheDead() {
    for (SimulatedConnection connection : List.copyOf(connections)) {
      if (connection.dialer().life().isDead() || connection.acceptor().life().isDead()) {
        connection.breakNow();
      }
    }
    for (SimulatedClientTransport.Stream stream : List.copyOf(streams)) {
      if (stream.isToTheDead()) {
        stream.breakAfter(0);
      }
    }
  }

  /** Up to so many seconds. */
  long seconds(double most) {
    return (long) (random.nextDouble() * most * 1e9);
  }
}
