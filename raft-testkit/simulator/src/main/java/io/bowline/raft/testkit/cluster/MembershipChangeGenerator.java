package io.bowline.raft.testkit.cluster;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.checks.coverage.MembershipCoverage;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Generates random changes to a membership and prepares the machines of the nodes to be added.
public final class MembershipChangeGenerator {
  private static final List<MembershipChangeKind> COMBINABLE_KINDS =
      List.of(
          MembershipChangeKind.ADD,
          MembershipChangeKind.ADD_LEARNER,
          MembershipChangeKind.PROMOTE,
          MembershipChangeKind.DEMOTE,
          MembershipChangeKind.REMOVE,
          MembershipChangeKind.REMOVE_LEARNER,
          MembershipChangeKind.REPLACE,
          MembershipChangeKind.MOVE,
          MembershipChangeKind.DESCRIBE,
          MembershipChangeKind.SET);

  private final Cluster cluster;
  private final Membership base;
  private final Prng random;
  private final List<MemberChange> changes = new ArrayList<>();

  /// The machines that further changes must not pick, because they were excluded or an earlier
  /// change already affects them.
  private final List<Integer> taken = new ArrayList<>();

  private final List<Integer> newcomers = new ArrayList<>();
  private int subject = -1;

  public MembershipChangeGenerator(Cluster cluster, Membership base, Prng random) {
    this.cluster = cluster;
    this.base = base;
    this.random = random;
  }

  /// Excludes a node from the generated changes.
  public MembershipChangeGenerator without(int slot) {
    taken.add(slot);
    return this;
  }

  /// Returns the generated changes; empty if none was applicable.
  public List<MemberChange> changes() {
    return changes;
  }

  /// Returns the slots that were given a new disk. The caller must start them.
  public List<Integer> newcomers() {
    return newcomers;
  }

  /// Returns the slot affected by the latest change, or a negative value if there is none.
  public int subject() {
    return subject;
  }

  /// Adds a change of the given kind, if one is applicable.
  public MembershipChangeGenerator draw(MembershipChangeKind kind) {
    switch (kind) {
      case ADD -> addNewNode(id -> new MemberChange.AddVoter(id, Names.address(id)));
      case ADD_LEARNER -> addNewNode(id -> new MemberChange.AddLearner(id, Names.address(id)));
      case PROMOTE ->
          changeMember(
              member -> hasRole(member, Role.LEARNER) && !isLost(member),
              MemberChange.Promote::new);
      case DEMOTE -> changeMember(this::mayStopVoting, MemberChange.Demote::new);
      case REMOVE -> changeMember(this::mayStopVoting, MemberChange.Remove::new);
      case REMOVE_LEARNER ->
          changeMember(member -> hasRole(member, Role.LEARNER), MemberChange.RemoveLearner::new);
      case REPLACE -> replace(pick(this::hasUniqueId));
      case REPLACE_SAME_ID -> replaceSameId();
      case MOVE -> changeMember(this::hasUniqueId, this::move);
      case DESCRIBE -> changeMember(this::hasUniqueId, this::describe);
      case SET -> changeSettings();
      case SEVERAL ->
          IntStream.range(0, 3)
              .forEach(_ -> draw(COMBINABLE_KINDS.get(random.nextInt(COMBINABLE_KINDS.size()))));
      case ADD_REMOVED -> addRemoved();
      case RAISE_FEATURE_LEVEL -> raiseFeatureLevel();
      case NONSENSE -> addArbitraryChange();
    }
    return this;
  }

  private boolean isLost(Member member) {
    return cluster.protocol().corruptionBudget().isLost(member);
  }

  /// Whether no other member has this node ID. An ID appears twice while a node with a new data
  /// directory is replacing its former replica.
  private boolean hasUniqueId(Member member) {
    return base.members().stream().filter(other -> other.id().equals(member.id())).count() == 1;
  }

  private boolean hasRole(Member member, Role role) {
    return member.role() == role && hasUniqueId(member);
  }

  /// Decides whether this member may be removed or demoted. With only two voters left this is
  /// rarely allowed, because most runs would otherwise end with a single voter.
  private boolean mayStopVoting(Member member) {
    long leaving =
        changes.stream()
            .filter(change ->
                change instanceof MemberChange.Demote || change instanceof MemberChange.Remove)
            .count();
    long voters = ReferenceQuorum.incoming(base).size() - leaving;
    return hasRole(member, Role.VOTER) && (voters > 2 || (voters == 2 && random.nextInt(3) == 0));
  }

  /// Picks a random member that matches the predicate, favouring the leader and members whose disk
  /// was erased or corrupted.
  private @Nullable Member pick(Predicate<Member> fits) {
    List<Member> some =
        base.members().stream()
            .filter(member -> !taken.contains(Names.slot(member.id())) && fits.test(member))
            .toList();
    List<Member> preferred =
        some.stream()
            .filter(member -> isLost(member) || Names.slot(member.id()) == cluster.leaderSlot())
            .toList();
    List<Member> among = preferred.isEmpty() || random.nextInt(3) > 0 ? some : preferred;
    return among.isEmpty() ? null : among.get(random.nextInt(among.size()));
  }

  private void changeMember(Predicate<Member> fits, Function<NodeId, MemberChange> change) {
    Member member = pick(fits);
    if (member != null) {
      add(Names.slot(member.id()), change.apply(member.id()));
    }
  }

  private void add(int slot, MemberChange change) {
    taken.add(slot);
    subject = slot;
    changes.add(change);
  }

  /// Generates a change that adds a node. It prefers a machine that was never used, because reusing
  /// a machine stops the removed node on it, and removed nodes should keep running as long as
  /// possible.
  private void addNewNode(Function<NodeId, MemberChange> change) {
    List<SimulatedNode> free =
        cluster.nodes().stream()
            .filter(node -> !taken.contains(node.slot()) && cluster.operators().isFree(node.slot()))
            .toList();
    if (!free.isEmpty()) {
      int slot =
          free.stream()
              .filter(node -> !node.script().isInstalled())
              .findFirst()
              .orElse(free.get(random.nextInt(free.size())))
              .slot();
      install(slot);
      add(slot, change.apply(cluster.id(slot)));
    }
  }

  private void install(int slot) {
    DiskCopy renewed = random.nextInt(3) == 0 ? DiskCopy.renewed(cluster, slot, random) : null;
    if (renewed == null) {
      cluster.node(slot).script().install(random.nextInt(4) > 0);
    } else {
      cluster.node(slot).script().install(renewed, true);
      cluster
          .simulation()
          .marks()
          .hitIf(renewed.log().last() > 0, MembershipCoverage.RENEWED_WITH_ITS_LOG);
    }
    newcomers.add(slot);
  }

  /// Replaces the member with a free machine, if there is one.
  public MembershipChangeGenerator replace(@Nullable Member old) {
    if (old != null) {
      taken.add(Names.slot(old.id()));
      addNewNode(id -> new MemberChange.Replace(old.id(), id, Names.address(id)));
    }
    return this;
  }

  private void replaceSameId() {
    Member old = pick(member -> isLost(member) && member.equals(base.member(member.id())));
    if (old == null) {
      old = pick(member -> hasUniqueId(member) && cluster.mayCorruptDisk(Names.slot(member.id())));
      if (old == null) {
        return;
      }
      cluster.protocol().markCorrupted(Names.slot(old.id()));
    }
    int slot = Names.slot(old.id());
    if (cluster.operators().mayBeWiped(slot) && hasUniqueId(old)) {
      install(slot);
    } else if (cluster.protocol().isCorrupted(slot)) {
      return;
    }
    add(slot, new MemberChange.Replace(old.id(), old.id(), old.address()));
  }

  private MemberChange move(NodeId id) {
    Member member = base.member(id);
    boolean isAtHome = member != null && member.address().equals(Names.address(id));
    return new MemberChange.Move(id, isAtHome ? Names.alias(Names.slot(id)) : Names.address(id));
  }

  private MemberChange describe(NodeId id) {
    return new MemberChange.Describe(
        id, 1 + random.nextInt(9), List.of("rack " + random.nextInt(1_000_000)));
  }

  private void raiseFeatureLevel() {
    if (base.settings().featureLevel() < Membership.FEATURE_LEVEL) {
      changes.add(new MemberChange.RaiseFeatureLevel(Membership.FEATURE_LEVEL));
    }
  }

  private void changeSettings() {
    if (changes.stream().noneMatch(MemberChange.Settings.class::isInstance)) {
      boolean loosens =
          random.nextInt(4) == 0
              && !base.settings()
                  .withLevels(1, 1)
                  .equals(GroupSettings.defaults().withLevels(1, 1));
      GroupSettings next =
          loosens ? GroupSettings.defaults() : ClusterSettings.tightSessions(random);
      Prng leases = random.split("leases " + next);
      changes.add(
          new MemberChange.Settings(
              leases.nextBoolean() ? ClusterSettings.withLeases(next, leases) : next));
    }
  }

  private void addRemoved() {
    for (int slot = 0; slot < cluster.size() && changes.isEmpty(); slot++) {
      if (cluster.protocol().bootstrap().removedAt(slot) > 0) {
        add(slot, new MemberChange.AddLearner(cluster.id(slot), Names.address(slot)));
      }
    }
  }

  private void addArbitraryChange() {
    int slot = random.nextInt(cluster.size());
    NodeId id = cluster.id(slot);
    NodeId other = cluster.id(random.nextInt(cluster.size()));
    List<MemberChange> all =
        new ArrayList<>(
            List.of(
                new MemberChange.AddVoter(id, Names.address(id)),
                new MemberChange.AddLearner(id, Names.address(other)),
                new MemberChange.Promote(id),
                new MemberChange.Demote(id),
                new MemberChange.Remove(id),
                new MemberChange.RemoveLearner(id),
                new MemberChange.Replace(other, id, Names.address(id)),
                new MemberChange.Move(id, Names.address(id))));
    Member there = base.member(other);
    if (there != null && !other.equals(id)) {
      all.add(new MemberChange.Move(id, there.address()));
    }
    add(slot, all.get(random.nextInt(all.size())));
  }
}
