package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Runs membership change test cases from other Raft projects (see [ExternalTestCases]). One
/// difference is expected: those projects reject a single-step change of several voters, whereas
/// Bowline performs it through a joint configuration.
class ExternalMembershipCasesTest {
  /// The group that one test file operates on: its membership and each node's current data
  /// directory ID.
  private static final class Group {
    private final Map<Integer, Integer> incarnations = new TreeMap<>();
    private @Nullable Membership now;

    private Peer peer(int id) {
      int incarnation = incarnations.getOrDefault(id, 0);
      return new Peer(NodeId.of("n" + id), new Incarnation(id, incarnation));
    }

    /// Runs a test file's "simple" command, which requests a membership change without a joint
    /// configuration. Returns the resulting membership or error in the file's notation.
    String simple(List<String> words) {
      if (now == null && words.stream().noneMatch(word -> word.startsWith("v"))) {
        return "removed all voters";
      }
      Map<Integer, Character> last = new LinkedHashMap<>();
      List<MemberChange> changes = new ArrayList<>();
      for (String word : words) {
        int id = Integer.parseInt(word.substring(1));
        if (id != 0 && now == null) {
          now =
              Membership.of(
                      Member.voter(peer(id).id(), "n" + id).withIncarnation(peer(id).incarnation()))
                  .withFeatureLevel(1);
        } else if (id != 0) {
          last.merge(id, word.charAt(0), (was, next) -> next == 'u' ? was : next);
        }
      }
      last.forEach((id, what) -> add(what, id, changes));
      Membership before = Objects.requireNonNull(now);
      ReconfigurationPlanner next =
          ReconfigurationPlanner.of(before, changes, this::connectedReplica);
      if (next.refused() != null) {
        assertThat(next.refused().reason()).isEqualTo(Reason.LAST_VOTER);
        return "removed all voters";
      }
      List<Membership> steps = MembershipSteps.of(before, changes, this::connectedReplica);
      Membership after = steps.getLast();
      List<Peer> changed = new ArrayList<>(voters(before));
      changed.removeAll(voters(after));
      List<Peer> added = new ArrayList<>(voters(after));
      added.removeAll(voters(before));
      assertThat(steps.stream().anyMatch(Membership::isJoint))
          .isEqualTo(changed.size() + added.size() > 0);
      if (changed.size() + added.size() > 1) {
        return "more than one voter changed without entering joint config";
      }
      now = after;
      return text(after);
    }

    private ReplicaInfo connectedReplica(NodeId id) {
      return new ReplicaInfo(peer(Integer.parseInt(id.value().substring(1))).incarnation(), 1, 1);
    }

    /// Translates one operation of a test file into membership changes. The file gives only the
    /// node's target role, so its current role decides whether to add, promote, demote or remove
    /// it.
    private void add(char what, int id, List<MemberChange> changes) {
      NodeId name = peer(id).id();
      Member member = Objects.requireNonNull(now).member(name);
      if (member == null) {
        // A removed replica can never rejoin, so the node gets a new data directory ID.
        incarnations.merge(id, 1, Integer::sum);
      }
      boolean votes = member != null && member.role() == Role.VOTER;
      switch (what) {
        case 'v' -> changes.add(new MemberChange.AddVoter(name, "n" + id));
        case 'l' ->
            changes.add(
                votes
                    ? new MemberChange.Demote(name)
                    : new MemberChange.AddLearner(name, "n" + id));
        case 'r' ->
            changes.add(
                votes ? new MemberChange.Remove(name) : new MemberChange.RemoveLearner(name));
        case 'u' -> {
          if (member != null) {
            changes.add(new MemberChange.Describe(name, id, List.of("updated")));
          }
        }
        default -> throw new IllegalArgumentException("unknown operation " + what);
      }
    }
  }

  private static List<Peer> voters(Membership membership) {
    return membership.members().stream()
        .filter(m -> m.role() == Role.VOTER)
        .map(Member::peer)
        .toList();
  }

  private static String text(Membership membership) {
    String learners = ids(membership, Role.LEARNER);
    return "voters=("
        + ids(membership, Role.VOTER)
        + ")"
        + (learners.isEmpty() ? "" : " learners=(" + learners + ")");
  }

  private static String ids(Membership membership, Role role) {
    return membership.members().stream()
        .filter(m -> m.role() == role)
        .map(m -> m.id().value().substring(1))
        .collect(Collectors.joining(" "));
  }

  @Test
  void passesMembershipChangeCasesFromOtherRaftProjects() throws IOException {
    for (Path file : ExternalTestCases.files("confchange")) {
      List<String> lines = Files.readAllLines(file);
      Group group = new Group();
      for (int i = 0; i + 2 < lines.size(); i++) {
        if (lines.get(i).equals("simple")) {
          assertThat(group.simple(List.of(lines.get(i + 1).split(" ", -1))))
              .as(file.getFileName() + ":" + (i + 2) + " " + lines.get(i + 1))
              .isEqualTo(lines.get(i + 3));
        } else {
          assertThat(lines.get(i)).as(file + ":" + (i + 1)).doesNotContain("-joint");
        }
      }
    }
  }
}
