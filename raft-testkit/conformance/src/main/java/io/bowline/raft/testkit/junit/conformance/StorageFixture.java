package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertNull;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.junit.conformance.TestEntries.EncodedEntry;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

/// Opens one group's storage across restarts and crashes, and checks its contents against a
/// [StorageModel].
final class StorageFixture {
  static final ClusterId CLUSTER = ClusterId.of("conformance");
  static final GroupId GROUP = GroupId.of("kit");
  static final NodeId NODE = NodeId.of("n1");
  static final NodeId OTHER = NodeId.of("n2");
  static final Peer SELF = new Peer(NODE, new Incarnation(11, 12));
  static final Peer OTHER_PEER = new Peer(OTHER, new Incarnation(21, 22));
  static final Membership INITIAL =
      Membership.of(Member.voter(NODE, "n1:1"), Member.voter(OTHER, "n2:1"));

  private final StorageMedium medium;
  private final StorageModel model = new StorageModel();
  private final Duration timeout;
  private final Prng random = new Prng(1);

  StorageFixture(StorageMedium medium, Duration timeout) {
    this.medium = medium;
    this.timeout = timeout;
  }

  StorageMedium medium() {
    return medium;
  }

  StorageModel model() {
    return model;
  }

  Prng random() {
    return random;
  }

  StorageDriver bootstrap() throws StorageException {
    return bootstrap(medium.process());
  }

  /// Creates the storage and marks its bootstrap as complete.
  StorageDriver bootstrap(StorageProvider process) throws StorageException {
    StorageDriver storage = createFresh(process);
    completeBootstrap(storage.storage());
    return storage;
  }

  /// Creates the storage in the state of a new node whose group has not formed yet.
  StorageDriver createFresh(StorageProvider process) throws StorageException {
    return newDriver(process.bootstrap(CLUSTER, GROUP, NODE, INITIAL, random));
  }

  /// Records in the storage that its group has formed, unless that is already recorded. A storage
  /// accepts no entries or votes before then.
  static void completeBootstrap(RaftStorage storage) throws StorageException {
    if (!storage.identity().founding().isComplete()) {
      storage.saveFounding(Founding.complete(bootstrapMembership(storage)));
    }
  }

  /// Returns an initial membership of this replica and one peer, each with its incarnation (the ID
  /// of its data directory).
  static Membership bootstrapMembership(RaftStorage storage) {
    return INITIAL
        .naming(NODE, storage.identity().incarnation())
        .naming(OTHER, OTHER_PEER.incarnation());
  }

  StorageDriver resume() throws StorageException {
    return resume(medium.process());
  }

  StorageDriver resume(StorageProvider process) throws StorageException {
    return newDriver(process.resume(CLUSTER, GROUP, NODE, random));
  }

  private StorageDriver newDriver(RaftStorage storage) {
    BooleanSupplier dead = () -> false;
    if (medium instanceof SimulatedDiskMedium disk) {
      dead = disk.current()::isDead;
    }
    return new StorageDriver(storage, model, dead, timeout);
  }

  /// Asserts that the recovered storage holds every completed write, plus at most some or all of
  /// the interrupted one. Later checks then expect the recovered contents.
  void assertValidRecovery(StorageDriver storage, String scenario) throws StorageException {
    List<EncodedEntry> found = storage.readAll();
    assertNull(model.findViolation(found, storage.storage().ballot()), scenario);
    model.adoptRecoveredState(found, storage.storage().ballot());
  }

  /// Reopens the storage and asserts that it recovered every completed write.
  StorageDriver recover(String scenario) throws StorageException {
    StorageDriver storage = resume();
    assertValidRecovery(storage, scenario);
    return storage;
  }
}
