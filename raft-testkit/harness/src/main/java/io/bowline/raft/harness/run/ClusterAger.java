package io.bowline.raft.harness.run;

import io.bowline.raft.RaftNode;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.runtime.session.SessionTable;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Restoration;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import io.bowline.raft.storage.snapshot.SnapshotWriter;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.settings.ClusterAge;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.service.Replica;
import java.io.DataOutputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// Gives a cluster its [ClusterAge]. Each initial member gets a bootstrapped directory with an
/// empty log after a snapshot of the application's initial state. The library has no call that
/// advances its counters, so those are set by reflection.
final class ClusterAger {
  private ClusterAger() {}

  /// Writes the directories, before any node starts. The application must support snapshots.
  static void age(Cluster cluster, ClusterSettings settings) {
    cluster.onNodeOpened(node -> skipRequests(node, settings.age().requests()));
    try {
      install(cluster, settings, cluster.simulation().random("aged directories"));
    } catch (Exception e) {
      throw new IllegalStateException("cannot create the directories of " + settings.age(), e);
    }
  }

  private static void install(Cluster cluster, ClusterSettings settings, Prng random)
      throws Exception {
    ClusterAge age = settings.age();
    Membership initial = settings.initialMembership();
    List<SimulatedDisk> disks = new ArrayList<>();
    List<RaftStorage> storages = new ArrayList<>();
    List<Member> members = new ArrayList<>();
    for (int slot = 0; slot < settings.initialMemberCount(); slot++) {
      SimulatedDisk disk = new SimulatedDisk(random, SimulatedDisk.IMMEDIATE_FSYNC);
      RaftStorage storage =
          cluster
              .layout()
              .openOffline(disk.process(), Names.id(slot), cluster.node(slot).options(), random)
              .bootstrap(Names.CLUSTER, Names.GROUP, Names.id(slot), initial, random);
      disks.add(disk);
      storages.add(storage);
      members.add(
          Member.voter(Names.id(slot), Names.address(slot))
              .withIncarnation(storage.identity().incarnation())
              .withLevels(Membership.FEATURE_LEVEL, settings.group().applicationLevel()));
    }
    Membership record = new Membership(members, settings.group());
    Ballot ballot = new Ballot(age.last().term(), null);
    for (int slot = 0; slot < storages.size(); slot++) {
      RaftStorage storage = storages.get(slot);
      try (storage) {
        storage.saveFounding(Founding.written(record));
        storage.saveFounding(Founding.complete(record));
        storage.saveBallot(ballot, ClusterAger::requireWritten);
        SnapshotMeta snapshot =
            new SnapshotMeta(
                SnapshotId.draw(random),
                age.last(),
                age.replicatedNanos(),
                record,
                new MembershipAt(EntryId.ZERO, record));
        writeSnapshot(storage, snapshot, cluster.service().application().replica());
        storage.resetAfter(snapshot, ClusterAger::requireWritten);
      }
      if (!settings.hosts().sharesLog()) {
        setBootCounter(disks.get(slot).process(), storage.identity(), age.starts());
      }
      cluster.node(slot).disk().replaceWith(disks.get(slot).durableCopy(random));
    }
    cluster.referenceLog().startAfter(age.last().index());
    cluster.protocol().startAfter(record, age.last());
  }

  private static void requireWritten(@Nullable Exception failure) {
    if (failure != null) {
      throw new IllegalStateException("a write to a fault-free disk failed", failure);
    }
  }

  private static void writeSnapshot(RaftStorage storage, SnapshotMeta meta, Replica<?, ?> empty)
      throws Exception {
    try (SnapshotWriter writer =
            Objects.requireNonNull(storage.snapshots()).create(meta, SnapshotPace.FREE);
        StateSnapshot state = ((Snapshottable) empty).snapshot()) {
      new SessionTable(meta.founding().settings()).capture().writeTo(writer.sessions());
      try (DataOutputStream out =
          new DataOutputStream(writer.state(SnapshotCompression.NONE.code()))) {
        // The header that ObservedSnapshotMachine expects: the last command's index, and the hash.
        out.writeLong(0);
        out.writeLong(empty.stateHash());
        state.writeTo(out);
      }
      writer.publish();
    }
  }

  private static void setBootCounter(Disk disk, Identity young, long starts) throws Exception {
    Identity aged =
        new Identity(
            young.cluster(),
            young.group(),
            young.node(),
            young.incarnation(),
            young.before(),
            young.list(),
            young.founding(),
            new Identity.Starts(starts, LongStream.range(0, Identity.Starts.KEPT).boxed().toList()),
            young.past(),
            null);
    Method replace =
        Class.forName(Restoration.class.getPackageName() + ".OfflineDirectory")
            .getDeclaredMethod("replaceIdentity", Disk.class, Path.class, Identity.class);
    replace.setAccessible(true);
    replace.invoke(null, disk, Names.DIRECTORY, aged);
  }

  /// Advances the numbers that a node, which has just opened, gives to its requests.
  private static void skipRequests(RaftNode<?, ?> node, long count) {
    try {
      Object runtime = field(node, "runtime").get(node);
      Object parts = field(runtime, "parts").get(runtime);
      Field lastTicket = field(parts, "lastTicket");
      lastTicket.setLong(parts, lastTicket.getLong(parts) + count);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the node's request counter has moved", e);
    }
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}
