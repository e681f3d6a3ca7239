package io.bowline.raft.testkit.network;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.Transport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// The network between simulated machines, which are identified by slot: nodes first, then clients.
/// Every message is encoded and decoded ([RecordCodec]), and entry checksums are verified on
/// arrival. Used only on the simulation thread.
///
/// # Delivery
///
/// Each message takes a minimum delay plus an exponentially distributed one. [NetworkSettings]
/// selects one of two modes:
///
/// - Ordered, like TCP. A message that meets a partition waits until the partition ends or the
///   connection breaks.
/// - Unordered. Raft messages travel independently and may be reordered, lost, duplicated up to 30
///   s later or replayed up to 60 s later. A partition drops them. Handshakes, host messages and
///   client traffic stay ordered.
///
/// # Fault model
///
/// - Each direction of a path can be partitioned, slowed, held for later delivery, or made
///   half-open, which drops messages silently until a reset.
/// - A path can limit the bandwidth of each connection, or lose only large Raft messages.
/// - A machine can refuse new connections.
/// - A send fails, visibly to the sender, when the queue is full or at random
///   ([NetworkFaultRates]).
/// - One to eight bits of a Raft message can flip. The receiver drops the message and breaks the
///   connection. Corrupt entries must be caught by their own checksums.
/// - A numeric field can be replaced by an invalid value ([InvalidNumberInjector]).
/// - A connection breaks at random, within 8 s of a lasting partition, or after either end crashes:
///   usually within 20 ms, but sometimes up to 5 s later. The dialer reconnects after a jittered
///   backoff, and both ends repeat the handshake.
public final class SimulatedNetwork {
  /// A Raft message and its group, as encoded between nodes.
  record Envelope(GroupId group, Message message) {}

  /// A batch of client requests.
  record RequestBatch(List<ClientRequest> batch) {}

  /// A batch of replies to a client.
  record ReplyBatch(List<ClientReply> batch) {}

  /// Observes the messages of the Raft group under test as running nodes send and receive them.
  public interface Observer {
    void sent(int from, int to, Message message);

    /// Called when the transport rejects the message just reported as sent.
    default void refused(int from, int to, Message message) {}

    /// Called when a message is delivered to the receiving node.
    default void received(int from, int to, boolean senderDead, Message message) {}

    /// Called when a fault altered the message just reported as received.
    default void altered(int from, int to) {}

    /// Called when a host gets a reply to the probe that replaces quiescent groups' heartbeats.
    default void probeAnswered(int from, int to) {}

    /// Called when a node tells a client that its request was rejected because of overload.
    default void overloaded(int client, Refusal.Overloaded over) {}
  }

  /// Observes the Raft messages of every group as the network accepts them.
  public interface SendListener {
    void sent(GroupId group, int to, Message message);
  }

  private final Simulation simulation;
  private final Prng random;
  private final int[][] blocked;
  private final int[][] slowness;
  private final long[][] latencyNanos;
  private final long[][] bandwidth;
  private final int[][] maxMessageBytes;
  private final int[][] silent;
  private final int[] refusing;
  private final int[] holding;
  private final boolean[][] delaying;
  private final List<OneWayPipe.Arrival> parked = new ArrayList<>();
  private final NetworkFaultRates rates;
  private final Prng faultRandom;
  private final Map<String, Integer> slots = new LinkedHashMap<>();
  private final @Nullable SimulatedTransport[] endpoints;
  private final List<SimulatedConnection> connections = new ArrayList<>();
  private final List<SimulatedClientTransport.Stream> streams = new ArrayList<>();
  private final MessageObservers observers = new MessageObservers();
  private final NetworkCounts counts = new NetworkCounts();
  private final InvalidNumberInjector invalidNumbers;
  private NetworkSettings settings;
  private SendListener sendListener = (_, _, _) -> {};
  private long messages;
  private boolean healed;
  boolean dropsCopies;
  BiFunction<Integer, Payload, Payload> hostMessageFilter = (_, message) -> message;

  final RecordCodec<Envelope> envelopes = RecordCodec.of(Envelope.class);
  final RecordCodec<HandshakeMessage> handshakes = RecordCodec.of(HandshakeMessage.class);
  final RecordCodec<RequestBatch> requests = RecordCodec.of(RequestBatch.class);
  final RecordCodec<ReplyBatch> replies = RecordCodec.of(ReplyBatch.class);

  /// Creates a network for the given number of machines.
  public SimulatedNetwork(Simulation simulation, NetworkSettings settings, int machines) {
    this.simulation = simulation;
    this.settings = settings;
    this.random = simulation.random("network");
    this.rates = new NetworkFaultRates(machines);
    this.invalidNumbers = new InvalidNumberInjector(machines);
    this.blocked = new int[machines][machines];
    this.slowness = new int[machines][machines];
    this.latencyNanos = new long[machines][machines];
    this.bandwidth = new long[machines][machines];
    this.maxMessageBytes = new int[machines][machines];
    this.silent = new int[machines][machines];
    this.refusing = new int[machines];
    this.holding = new int[machines];
    this.delaying = new boolean[machines][machines];
    this.faultRandom = random.split("mishaps");
    this.endpoints = new SimulatedTransport[machines];
  }

  /// Assigns an address to a machine.
  public void listen(String address, int slot) {
    slots.put(address, slot);
  }

  /// Drops the duplicates that faults have scheduled, which could arrive for another minute.
  public void dropCopies() {
    dropsCopies = true;
  }

  public void observe(Observer observer) {
    observers.add(observer);
  }

  public void unobserve(Observer observer) {
    observers.remove(observer);
  }

  /// Replaces the listener for the messages of all groups.
  public void onSend(SendListener listener) {
    sendListener = listener;
  }

  SendListener sendListener() {
    return sendListener;
  }

  /// Creates the transport for one node process.
  public Transport transport(ProcessLifetime life, String address) {
    return new SimulatedTransport(this, life, address);
  }

  /// Creates the transport for one client process.
  public ClientTransport clientTransport(ProcessLifetime life) {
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

  /// Returns the random generator that decides per-message faults. Message delays use a different
  /// one, so that enabling a fault does not change them.
  Prng faultRandom() {
    return faultRandom;
  }

  public NetworkCounts counts() {
    return counts;
  }

  /// Returns a new message ID, with which an observer of the run can match a send to its delivery
  /// or loss.
  long nextMessageId() {
    return ++messages;
  }

  Simulation simulation() {
    return simulation;
  }

  Prng random() {
    return random;
  }

  /// Returns, for each peer in the Raft group under test, the first address that the given machine
  /// uses to connect to it.
  public Map<NodeId, String> dialledBy(int slot) {
    SimulatedTransport endpoint = endpoint(slot);
    return endpoint == null ? Map.of() : endpoint.addressBook().firstAddresses(Names.GROUP);
  }

  // Methods that inject and remove faults.

  /// Adds or removes a block on traffic from one machine to another. Blocks are counted, so traffic
  /// resumes only when every overlapping fault has removed its own.
  public void block(int from, int to, boolean add) {
    if (healed && add) {
      return;
    }
    simulation.marks().hitIf(add, NetworkCoverage.PATH_BLOCKED);
    countBlock(from, to, add);
  }

  private void countBlock(int from, int to, boolean add) {
    boolean before = isBlocked(from, to);
    blocked[from][to] = Math.max(0, blocked[from][to] + (add ? 1 : -1));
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

  /// Blocks traffic from one machine to another for the rest of the run. Call this after [#heal].
  public void blockPermanently(int from, int to) {
    countBlock(from, to, true);
    blocked[from][to] = Integer.MAX_VALUE / 2;
  }

  /// Multiplies the one-way delay of a path. A factor of 0 or 1 restores the normal delay.
  public void slow(int from, int to, int factor) {
    slowness[from][to] = factor;
  }

  /// Adds a constant one-way delay to a path, as between regions. It is a property of the route,
  /// not a fault, so healing keeps it.
  public void setLatency(int from, int to, long nanos) {
    latencyNanos[from][to] = nanos;
  }

  /// Limits each connection on a path to the given rate; 0 removes the limit. Connections do not
  /// share the limit, so heartbeats overtake queued entries, as on a link with fair queueing.
  public void limitBandwidth(int from, int to, long bytesPerSecond) {
    bandwidth[from][to] = healed ? 0 : bytesPerSecond;
    if (bytesPerSecond == 0) {
      pathChanged(from, to);
    }
  }

  boolean isBandwidthLimited(int from, int to) {
    return bandwidth[from][to] > 0;
  }

  long transmissionNanos(int from, int to, int bytes) {
    return isBandwidthLimited(from, to) ? bytes * 1_000_000_000L / bandwidth[from][to] : 0;
  }

  /// Silently drops the Raft messages on a path that exceed the given size; 0 ends the fault.
  public void dropLargerThan(int from, int to, int bytes) {
    maxMessageBytes[from][to] = healed ? 0 : bytes;
  }

  boolean isTooLarge(int from, int to, int bytes) {
    return maxMessageBytes[from][to] > 0 && bytes > maxMessageBytes[from][to];
  }

  /// Starts or stops silently dropping messages from one machine to another while their connections
  /// appear healthy. Stopping resets those connections.
  public void halfOpen(int from, int to, boolean add) {
    if (healed && add) {
      return;
    }
    silent[from][to] = Math.max(0, silent[from][to] + (add ? 1 : -1));
    if (!add) {
      breakBetween(from, to);
    }
  }

  boolean isHalfOpen(int from, int to) {
    return silent[from][to] > 0;
  }

  /// Breaks all connections between two nodes. Both then reconnect.
  public void breakBetween(int from, int to) {
    for (SimulatedConnection connection : List.copyOf(connections)) {
      if (connection.isBetween(from, to)) {
        connection.breakNow();
      }
    }
  }

  /// Adds or removes a fault that makes a machine refuse new connections.
  public void refuse(int slot, boolean add) {
    refusing[slot] = Math.max(0, refusing[slot] + (add ? 1 : -1));
  }

  boolean refuses(int slot) {
    return refusing[slot] > 0;
  }

  /// Adds or removes a fault that holds all messages from a machine. They are delivered when it
  /// ends.
  public void hold(int slot, boolean add) {
    if (healed && add) {
      return;
    }
    holding[slot] = Math.max(0, holding[slot] + (add ? 1 : -1));
    releaseParked();
  }

  /// Starts holding back the messages from one machine to another, or releases them for delivery.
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

  /// Sets a message aside for later delivery if a fault is holding back traffic from its sender to
  /// its receiver. Returns whether it did.
  boolean parkIfHeld(OneWayPipe.Arrival arrival) {
    if (!isHeld(arrival)) {
      return false;
    }
    parked.add(arrival);
    counts.parked++;
    return true;
  }

  /// Returns the fault injector that overwrites numeric fields of messages with invalid values.
  public InvalidNumberInjector invalidNumbers() {
    return invalidNumbers;
  }

  /// Passes each host message, with its receiver's slot, through a function before delivery.
  public void alterHostMessages(BiFunction<Integer, Payload, Payload> filter) {
    hostMessageFilter = filter;
  }

  /// Clears all network faults.
  public void heal() {
    healed = true;
    hostMessageFilter = (_, message) -> message;
    invalidNumbers.clear();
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
        bandwidth[from][to] = 0;
        maxMessageBytes[from][to] = 0;
        if (isHalfOpen(from, to)) {
          silent[from][to] = 1;
          halfOpen(from, to, false);
        }
        // Reschedule queued messages, so that they do not keep the long delays of a fault that has
        // ended.
        pathChanged(from, to);
      }
    }
  }

  /// Allows faults again after a fault-free phase and restores the given settings.
  public void resumeFaults(NetworkSettings before) {
    healed = false;
    settings = before;
  }

  public boolean isBlocked(int from, int to) {
    return blocked[from][to] > 0;
  }

  /// Returns whether a path is free of faults.
  public boolean isHealthy(int from, int to) {
    boolean isHeld = holding[from] > 0 || delaying[from][to];
    boolean isOpen = !isBlocked(from, to) && !isHalfOpen(from, to) && !refuses(to);
    boolean isLimited = isBandwidthLimited(from, to) || maxMessageBytes[from][to] > 0;
    return isOpen && !isHeld && !isLimited && slowness[from][to] <= 1;
  }

  /// Decides at random whether a send fails.
  boolean failsToSend(SimulatedTransport sender, SimulatedTransport receiver) {
    double probability = rates.failures[sender.slot()][receiver.slot()];
    boolean failed = probability > 0 && faultRandom.chance(probability);
    counts.failed += failed ? 1 : 0;
    return failed;
  }

  /// Draws the delay of one message on a path, in nanoseconds.
  long delay(int from, int to) {
    long delay = settings.minDelayNanos() + random.exponential(settings.meanDelayNanos());
    return latencyNanos[from][to] + delay * Math.max(1, slowness[from][to]);
  }

  // Methods used by the transports.

  void opened(SimulatedTransport endpoint) {
    endpoints[endpoint.life().slot()] = endpoint;
  }

  @Nullable SimulatedTransport endpoint(int slot) {
    SimulatedTransport endpoint = endpoints[slot];
    return endpoint == null || endpoint.isClosed() ? null : endpoint;
  }

  @Nullable Integer slotOf(String address) {
    return slots.get(address);
  }

  /// Returns the message observers.
  public MessageObservers observers() {
    return observers;
  }

  void register(SimulatedConnection connection) {
    counts.connections++;
    connections.add(connection);
  }

  void unregister(SimulatedConnection connection) {
    counts.breaks++;
    connections.remove(connection);
  }

  void register(SimulatedClientTransport.Stream stream) {
    streams.add(stream);
  }

  void unregister(SimulatedClientTransport.Stream stream) {
    streams.remove(stream);
  }

  /// Resets the connections of a dead process, usually within 20 ms but sometimes up to 5 s later.
  public void crashed(ProcessLifetime life) {
    for (SimulatedConnection connection : List.copyOf(connections)) {
      if (connection.belongsTo(life)) {
        connection.breakAfter(
            random.nextInt(10) == 0 ? randomDelayUpToSeconds(5) : randomDelayUpToSeconds(0.02));
      }
    }
    for (SimulatedClientTransport.Stream stream : List.copyOf(streams)) {
      if (stream.belongsTo(life)) {
        stream.breakAfter(
            random.nextInt(10) == 0 ? randomDelayUpToSeconds(5) : randomDelayUpToSeconds(0.02));
      }
    }
  }

  /// Immediately resets the remaining connections to dead processes, as a restarted machine would.
  public void resetDeadConnections() {
    for (SimulatedConnection connection : List.copyOf(connections)) {
      if (connection.dialer().life().isDead() || connection.acceptor().life().isDead()) {
        connection.breakNow();
      }
    }
    for (SimulatedClientTransport.Stream stream : List.copyOf(streams)) {
      if (stream.isServerDead()) {
        stream.breakAfter(0);
      }
    }
  }

  /// Draws a duration of up to `max` seconds and returns it in nanoseconds.
  long randomDelayUpToSeconds(double max) {
    return (long) (random.nextDouble() * max * 1e9);
  }
}
