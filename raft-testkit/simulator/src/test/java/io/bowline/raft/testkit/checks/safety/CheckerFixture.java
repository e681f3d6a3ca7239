package io.bowline.raft.testkit.checks.safety;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.messages.MessageSafetyChecks;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.disk.DiskLayout;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;

/// A group's storage and checkers without running nodes. Tests perform the nodes' actions directly,
/// correctly or incorrectly, to make each check pass and fail.
public final class CheckerFixture {
  private static final Path DIRECTORY = Path.of("/data/group");
  private static final StorageOptions OPTIONS = new StorageOptions(64 << 10, 512);

  public final Simulation simulation;
  final MessageSafetyChecks wire;
  public final ProtocolChecks protocol;
  private final List<Machine> machines = new ArrayList<>();

  public CheckerFixture(int nodes) {
    this(nodes, 1);
  }

  public CheckerFixture(int nodes, long seed) {
    this(nodes, seed, true);
  }

  private CheckerFixture(int nodes, long seed, boolean bootstrap) {
    simulation = new Simulation(seed);
    wire = new MessageSafetyChecks(simulation, nodes);
    ConfiguredNodeLimits[] bounds = new ConfiguredNodeLimits[nodes];
    Arrays.fill(bounds, NodeSettings.faultFree().bounds());
    protocol = new ProtocolChecks(simulation, wire, bounds);
    for (int slot = 0; slot < nodes; slot++) {
      machines.add(new Machine(slot, nodes));
    }
    machines.forEach(Machine::open);
    if (bootstrap) {
      Membership record = record();
      writeRecordOnAll(record);
      machines.forEach(machine -> machine.saveBootstrap(Founding.complete(record)));
    }
  }

  /// Saves the list of initial replicas on every replica that has not completed bootstrap.
  void writeRecordOnAll(Membership record) {
    for (Machine machine : machines) {
      if (!protocol.bootstrap().isComplete(machine.slot)) {
        machine.saveBootstrap(Founding.written(record));
      }
    }
  }

  /// Creates a group whose nodes have opened their storage but have not begun to bootstrap.
  static CheckerFixture beforeBootstrap(int nodes) {
    return new CheckerFixture(nodes, 1, false);
  }

  /// Returns the initial membership with each node's current data directory ID.
  public Membership record() {
    Membership named = membership(machines.size());
    for (Machine machine : machines) {
      Identity identity = machine.storage().identity();
      named = named.naming(identity.node(), identity.incarnation());
    }
    return named;
  }

  /// The storage of the node in that slot.
  public Machine on(int slot) {
    return machines.get(slot);
  }

  /// Asserts that the action fails the named check.
  public static void assertViolation(String check, ThrowingCallable wrong) {
    assertThat(catchThrowable(wrong))
        .isInstanceOfSatisfying(
            SimulationFailure.class, failure -> assertThat(failure.check()).isEqualTo(check));
  }

  public static void assertViolation(FailureKind kind, String check, ThrowingCallable wrong) {
    assertThat(catchThrowable(wrong))
        .isInstanceOfSatisfying(
            SimulationFailure.class,
            failure -> {
              assertThat(failure.check()).isEqualTo(check);
              assertThat(FailureKind.of(failure)).isEqualTo(kind);
            });
  }

  /// Builds a batch of commands in one term, each with the one-byte payload `content`.
  public static EntryBatch commands(long first, long term, int count, int content) {
    EntryBatch.Builder builder =
        EntryBatch.builder(new EntryId(first, term), count, count, 1_000 + term);
    for (int i = 0; i < count; i++) {
      builder.add(EntryType.COMMAND, new byte[] {(byte) content});
    }
    return builder.build();
  }

  /// Returns a replica of the node with an arbitrary data directory ID.
  static Peer peer(int slot) {
    return new Peer(Names.id(slot), new Incarnation(0, slot));
  }

  static Membership membership(int nodes) {
    List<Member> members = new ArrayList<>();
    for (int slot = 0; slot < nodes; slot++) {
      members.add(Member.voter(Names.id(slot), Names.address(slot)));
    }
    return Membership.of(members.toArray(new Member[0]));
  }

  public static EntryBatch membershipEntry(long index, long term, Membership membership) {
    byte[] payload = membership.encode();
    return EntryBatch.builder(new EntryId(index, term), 1, payload.length, 1_000 + term)
        .add(EntryType.MEMBERSHIP, payload)
        .build();
  }

  /// Reports to the checkers that the node sent the message.
  void send(int slot, Message message) {
    protocol.sent(slot, (slot + 1) % machines.size(), message);
  }

  /// Makes the node campaign and receive the votes of all other nodes.
  void elect(int slot, long term) {
    VoteTally votes = protocol.elections().votes();
    votes.onCampaign(slot, term);
    for (int voter = 0; voter < machines.size(); voter++) {
      if (voter != slot) {
        votes.granted(voter, slot, term);
        votes.onVoteReceived(voter, slot, term);
      }
    }
  }

  /// Elects the node, saves its own vote and sends its first heartbeat.
  public void makeLeader(int slot, long term) {
    elect(slot, term);
    on(slot).vote(term, slot);
    send(slot, heartbeat(slot, term));
  }

  static Message heartbeat(int slot, long term) {
    return new Message.Heartbeat(Names.id(slot), term, 1, 1, 0, 0);
  }

  /// One machine's disk and the storage on it.
  public final class Machine {
    private final int slot;
    private final int nodes;
    private final List<Runnable> pendingFsyncs = new ArrayList<>();
    private final SimulatedDisk disk;
    private final StorageChecks checks;
    private @Nullable RaftStorage storage;
    private int directories;
    private int starts;
    private boolean fsyncsBlocked;
    private @Nullable IOException lastFailure;

    Machine(int slot, int nodes) {
      this.slot = slot;
      this.nodes = nodes;
      disk = new SimulatedDisk(simulation.random("disk " + slot), this::force);
      checks =
          new StorageChecks(
              simulation, protocol, disk, DiskLayout.of(StorageLayout.GROUP_DIRECTORY), slot);
      protocol.add(slot, checks);
      protocol.persistence().electionTimeout(slot, 1_000_000_000L);
    }

    private void force(Runnable onDisk, Runnable onCaller) {
      pendingFsyncs.add(onDisk);
      pendingFsyncs.add(onCaller);
      if (!fsyncsBlocked) {
        releaseFsyncs();
      }
    }

    SimulatedDisk disk() {
      return disk;
    }

    StorageChecks checks() {
      return checks;
    }

    RaftStorage storage() {
      if (storage == null) {
        throw new IllegalStateException("call open() first");
      }
      return storage;
    }

    /// Opens the storage as a starting node would.
    void open() {
      try {
        var place = new SegmentedStorage(disk.mount(), DIRECTORY, OPTIONS, Runnable::run);
        Prng random = simulation.random("storage " + slot + " " + directories + " " + ++starts);
        storage =
            ObservedStorage.of(
                place.exists()
                    ? place.resume(Names.CLUSTER, Names.GROUP, Names.id(slot), random)
                    : place.bootstrap(
                        Names.CLUSTER, Names.GROUP, Names.id(slot), membership(nodes), random),
                checks);
      } catch (StorageException e) {
        throw new AssertionError(e);
      }
    }

    /// Saves the bootstrap state.
    void saveBootstrap(Founding founding) {
      try {
        storage().saveFounding(founding);
      } catch (StorageException e) {
        throw new AssertionError(e);
      }
    }

    /// Saves the ID of the sender's current start (its boot ID), as a handshake would, and then
    /// delivers its message.
    void receive(int from, Message message) {
      Identity theirs = on(from).storage().identity();
      try {
        storage().remember(theirs.incarnation(), theirs.current(), _ -> false);
      } catch (StorageException e) {
        throw new AssertionError(e);
      }
      protocol.received(from, slot, false, message);
    }

    /// Bars the replica from the group, as if a peer had identified it as a restored disk copy.
    void fence() {
      try {
        storage().fence("a peer has seen a later boot ID");
      } catch (StorageException e) {
        throw new AssertionError(e);
      }
    }

    void crash() {
      checks.crashed(false);
      disk.processCrash();
    }

    void powerCut() {
      checks.crashed(true);
      disk.powerCut(0);
    }

    /// Restarts the machine with an empty disk, as a new replica that is not bootstrapped.
    void replaceByAnEmptyDisk() {
      powerCut();
      disk.replaceWith(new SimulatedDisk(new Prng(0), SimulatedDisk.IMMEDIATE_FSYNC));
      checks.durable().replaced(new LogTermModel(), Ballot.NONE);
      protocol.replaced(slot);
      directories++;
      open();
    }

    /// Reports to the checkers that the storage has found its disk full.
    void reportFullDisk() {
      checks.writes().observeFreeSpace(_ -> {}).diskSpaceChanged(new IOException("no space left"));
    }

    /// Blocks all further fsyncs.
    void blockFsyncs() {
      fsyncsBlocked = true;
    }

    /// Completes only the oldest blocked fsync.
    void releaseOneFsync() {
      pendingFsyncs.removeFirst().run();
      pendingFsyncs.removeFirst().run();
    }

    /// Completes all blocked fsyncs and stops blocking.
    void releaseFsyncs() {
      fsyncsBlocked = false;
      while (!pendingFsyncs.isEmpty()) {
        pendingFsyncs.removeFirst().run();
      }
    }

    public void vote(long term, int candidate) {
      saveBallot(new Ballot(term, peer(candidate)));
    }

    public void saveBallot(Ballot ballot) {
      storage().saveBallot(ballot, failure -> lastFailure = failure);
    }

    public void append(long first, long term, int count) {
      append(commands(first, term, count, 1));
    }

    public void append(EntryBatch batch) {
      append(batch, 0);
    }

    public void append(EntryBatch batch, long commit) {
      storage().append(List.of(batch), commit, failure -> lastFailure = failure);
    }

    boolean hasFailed() {
      return lastFailure != null;
    }

    /// Checks that recovery without the page cache returns the same state.
    void requireDurableRecovery() {
      checks.requireDurableRecovery(OPTIONS);
    }
  }
}
