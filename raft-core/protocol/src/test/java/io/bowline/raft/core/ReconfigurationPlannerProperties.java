package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/// Checks that random membership changes take valid steps and modify only the fields that they name
/// (§6).
class ReconfigurationPlannerProperties {
  private static final int IDS = 7;
  private static final int ROUNDS = 40;

  /// The replica connected under each node ID.
  private final Map<NodeId, ReplicaInfo> connected = new TreeMap<>();

  private long lastIncarnation;

  private static NodeId id(int number) {
    return NodeId.of("n" + number);
  }

  private Incarnation newIncarnation(NodeId id) {
    Incarnation next = new Incarnation(0, ++lastIncarnation);
    connected.put(id, new ReplicaInfo(next, 1, 3));
    return next;
  }

  private static MemberChange randomChange(Random random, List<NodeId> unusedIds) {
    NodeId id = unusedIds.remove(random.nextInt(unusedIds.size()));
    String address = id + ":" + random.nextInt(6) / 5;
    return switch (random.nextInt(12)) {
      case 0 -> new MemberChange.AddLearner(id, address);
      case 1 -> new MemberChange.AddVoter(id, address);
      case 2 -> new MemberChange.Promote(id);
      case 3 -> new MemberChange.Demote(id);
      case 4 -> new MemberChange.Remove(id);
      case 5 -> new MemberChange.RemoveLearner(id);
      case 6 -> new MemberChange.Move(id, address);
      case 7 -> new MemberChange.Replace(id, id, address);
      case 8 ->
          new MemberChange.Replace(unusedIds.remove(random.nextInt(unusedIds.size())), id, address);
      case 9 ->
          new MemberChange.Describe(id, random.nextInt(3), List.of("zone" + random.nextInt(3)));
      case 10 -> new MemberChange.RaiseApplicationLevel(1 + random.nextInt(3));
      default ->
          new MemberChange.Settings(
              new GroupSettings(1_000_000_000L * (1 + random.nextInt(9)), 9, 9, 1 << 20, 0, 1, 1));
    };
  }

  private static Set<Peer> peers(Membership membership, Predicate<Role> role) {
    return membership.members().stream()
        .filter(member -> role.test(member.role()))
        .map(Member::peer)
        .collect(Collectors.toSet());
  }

  @Property(tries = 300)
  void membershipChangeModifiesOnlyTheMembersAndFieldsThatItNames(@ForAll long seed) {
    Random random = new Random(seed);
    Membership now =
        Membership.of(
                IntStream.rangeClosed(1, 3)
                    .mapToObj(i ->
                        Member.voter(id(i), id(i) + ":0").withIncarnation(newIncarnation(id(i))))
                    .toArray(Member[]::new))
            .withFeatureLevel(1);
    for (int round = 0; round < ROUNDS; round++) {
      newIncarnation(id(1 + random.nextInt(IDS)));
      List<NodeId> unusedIds =
          new ArrayList<>(IntStream.rangeClosed(1, IDS).mapToObj(i -> id(i)).toList());
      List<MemberChange> changes = new ArrayList<>();
      for (int i = random.nextInt(5) / 2; i >= 0; i--) {
        changes.add(randomChange(random, unusedIds));
      }
      ReconfigurationPlanner next = ReconfigurationPlanner.of(now, changes, connected::get);
      if (next.refused() == null
          && next.tentativeRefusal() == null
          && next.nodesToConnect(true).isEmpty()) {
        List<Membership> steps = MembershipSteps.of(now, changes, connected::get);
        for (int i = 1; i < steps.size(); i++) {
          assertValidStep(steps.get(i - 1), steps.get(i), i);
          assertOnlyTargetsChanged(now, steps.get(i), changes);
        }
        now = steps.getLast();
        assertThat(now.isJoint()).isFalse();
      }
    }
  }

  private static void assertValidStep(Membership before, Membership after, long index) {
    assertThat(peers(after, Role::votesOutgoing)).isEqualTo(peers(before, Role::votesIncoming));
    assertThat(before.isJoint() && after.isJoint()).isFalse();
    for (Member member : after.members()) {
      Peer peer = Objects.requireNonNull(member.peer());
      assertThat(after.removedAt(peer.incarnation())).isEmpty();
      assertThat(before.names(peer) || member.role() == Role.LEARNER).as("learners first").isTrue();
    }
    for (Member member : before.members()) {
      Peer peer = Objects.requireNonNull(member.peer());
      assertThat(after.removedAt(peer.incarnation()))
          .isEqualTo(after.names(peer) ? OptionalLong.empty() : OptionalLong.of(index));
    }
    assertThat(Membership.decode(ByteBuffer.wrap(after.encode()))).isEqualTo(after);
  }

  private static void assertOnlyTargetsChanged(
      Membership before, Membership after, List<MemberChange> changes) {
    String all = changes.toString();
    for (Member was : before.members()) {
      Member is = after.member(Objects.requireNonNull(was.peer()));
      if (is == null) {
        assertThat(isTargeted(changes, was, "Remove", "Replace")).isTrue();
        continue;
      }
      assertThat(
              is.role() == was.role()
                  || isTargeted(changes, was, "Promote", "Demote", "AddVoter", "Remove", "Replace"))
          .isTrue();
      assertThat(is.address().equals(was.address()) || isTargeted(changes, was, "Move")).isTrue();
      assertThat(
              (is.priority() == was.priority() && is.attributes().equals(was.attributes()))
                  || isTargeted(changes, was, "Describe"))
          .isTrue();
      assertThat(is.applicationLevel() == was.applicationLevel() || all.contains("Raise")).isTrue();
    }
    GroupSettings was = before.settings();
    GroupSettings is = after.settings();
    assertThat(is.withLevels(1, 1).equals(was.withLevels(1, 1)) || all.contains("Settings"))
        .isTrue();
    assertThat(is.applicationLevel() == was.applicationLevel() || all.contains("Raise")).isTrue();
  }

  private static boolean isTargeted(List<MemberChange> changes, Member member, String... kinds) {
    return changes.stream()
        .map(Object::toString)
        .anyMatch(text ->
            text.contains("=" + member.id()) && Stream.of(kinds).anyMatch(text::startsWith));
  }
}
