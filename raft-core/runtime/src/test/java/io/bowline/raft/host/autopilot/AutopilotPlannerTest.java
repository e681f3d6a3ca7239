package io.bowline.raft.host.autopilot;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.core.ServingProblem;
import io.bowline.raft.host.autopilot.AutopilotPlanner.Action;
import io.bowline.raft.host.autopilot.AutopilotPlanner.Step;
import io.bowline.raft.host.common.HostMessage.Applicant;
import io.bowline.raft.host.common.HostMessage.HostReport;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Plans for every state of four hosts, of which the first three or all four are listed. The first
/// three are interchangeable, so only one order of their states is tried.
@Tag("slow")
class AutopilotPlannerTest {
  private static final GroupId GROUP = GroupId.of("g");
  private static final FoundingId BOOTSTRAP = new FoundingId(1, 1);
  private static final List<NodeId> IDS =
      List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"), NodeId.of("n4"));

  private enum Condition {
    ABLE,
    LAGGING,
    /// The host is down, and has been for long.
    SILENT,
    /// The host runs an empty replica that the membership does not name.
    EMPTY,
    /// The host's replica has joined, but the entry that added it was overwritten.
    FORGOTTEN,
    /// The member is lost, and its successor is an able learner.
    SUCCEEDED,
    /// The member is lost, and its successor is a silent learner.
    ABANDONED
  }

  /// A host's state. Without a role, an able host runs no replica of the group.
  private record Host(@Nullable Role role, Condition condition) {
    boolean responds() {
      return role != null && (condition == Condition.ABLE || condition == Condition.LAGGING);
    }

    boolean isBeingReplaced() {
      return condition == Condition.SUCCEEDED || condition == Condition.ABANDONED;
    }

    boolean applies() {
      return condition == Condition.EMPTY || condition == Condition.FORGOTTEN;
    }
  }

  private static List<Host> hostStates() {
    List<Host> all = new ArrayList<>();
    for (Condition one : EnumSet.range(Condition.ABLE, Condition.EMPTY)) {
      all.add(new Host(Role.VOTER, one));
      all.add(new Host(Role.LEARNER, one));
      all.add(new Host(null, one == Condition.LAGGING ? Condition.FORGOTTEN : one));
    }
    all.add(new Host(Role.VOTER, Condition.SUCCEEDED));
    all.add(new Host(Role.VOTER, Condition.ABANDONED));
    return all;
  }

  /// Returns the clusters in which an able voter can lead.
  private static List<Cluster> clusters(boolean isRoot, int listed) {
    List<Host> states = hostStates();
    List<Cluster> all = new ArrayList<>();
    for (int a = 0; a < states.size(); a++) {
      for (int b = a; b < states.size(); b++) {
        for (int c = b; c < states.size(); c++) {
          for (Host last : states) {
            List<Host> hosts = List.of(states.get(a), states.get(b), states.get(c), last);
            if (hosts.contains(new Host(Role.VOTER, Condition.ABLE))) {
              all.add(new Cluster(isRoot, listed, hosts));
            }
          }
        }
      }
    }
    return all;
  }

  private static final class Cluster {
    final boolean isRoot;
    final Set<NodeId> target;
    final Map<NodeId, Host> hosts = new TreeMap<>();

    Cluster(boolean isRoot, int listed, List<Host> states) {
      this.isRoot = isRoot;
      this.target = new TreeSet<>(IDS.subList(0, listed));
      IDS.forEach(id -> hosts.put(id, states.get(IDS.indexOf(id))));
    }

    Host host(NodeId id) {
      return requireNonNull(hosts.get(id));
    }

    Set<NodeId> idsOf(Predicate<Host> condition) {
      return new TreeSet<>(IDS.stream().filter(id -> condition.test(host(id))).toList());
    }

    /// Returns the steps, given a host that has another list.
    List<Step> plan(@Nullable NodeId outdated) {
      List<Member> members = new ArrayList<>();
      Map<NodeId, HostReport> reports = new TreeMap<>();
      Map<NodeId, HostList.Host> listed = new TreeMap<>();
      target.forEach(id -> listed.put(id, new HostList.Host(id + ":1", "")));
      hosts.forEach((id, host) -> {
        Member member = Member.voter(id, id + ":1");
        Incarnation second = new Incarnation(IDS.indexOf(id), 2);
        if (host.role() != null) {
          members.add(member.withIncarnation(new Incarnation(IDS.indexOf(id), 1)).as(host.role()));
        }
        if (host.isBeingReplaced()) {
          members.add(member.withIncarnation(second).as(Role.LEARNER));
        }
        FoundingId joined = host.condition() == Condition.FORGOTTEN ? BOOTSTRAP : null;
        List<Applicant> applicants =
            host.applies() ? List.of(new Applicant(GROUP, second, joined)) : List.of();
        if (host.condition() != Condition.SILENT && host.condition() != Condition.ABANDONED) {
          reports.put(id, new HostReport(id + ":1", 0, 0, true, Map.of(), applicants));
        }
      });
      return AutopilotPlanner.plan(
          new HostList(listed, 0, 0),
          new AutopilotPlanner.View(
              GROUP,
              isRoot,
              BOOTSTRAP,
              Membership.of(members.toArray(Member[]::new)),
              this::problem,
              member -> problem(member) == ServingProblem.UNREACHABLE,
              reports,
              id -> id.equals(outdated) || !reports.containsKey(id) ? "disagrees" : null,
              (_, _) -> true,
              _ -> null));
    }

    private @Nullable ServingProblem problem(Member member) {
      boolean isSuccessor = requireNonNull(member.incarnation()).low() == 2;
      return switch (host(member.id()).condition()) {
        case ABLE -> null;
        case LAGGING -> ServingProblem.LOG_LAGGING;
        case SUCCEEDED -> isSuccessor ? null : ServingProblem.UNREACHABLE;
        default -> ServingProblem.UNREACHABLE;
      };
    }

    /// Takes a change as far as its first entry, as if a new leader then planned again.
    void apply(Action action, MemberChange change) {
      switch (change) {
        case MemberChange.AddLearner add -> {
          boolean invites = action == Action.INVITE;
          hosts.put(
              add.id(),
              invites ? new Host(null, Condition.EMPTY) : new Host(Role.LEARNER, Condition.ABLE));
        }
        case MemberChange.Replace replace -> {
          Host lost = host(replace.id());
          boolean begins = lost.role() == Role.VOTER && !lost.isBeingReplaced();
          hosts.put(
              replace.id(), new Host(lost.role(), begins ? Condition.SUCCEEDED : Condition.ABLE));
        }
        case MemberChange.Promote promote -> setRole(promote.id(), Role.VOTER);
        case MemberChange.Demote demote -> setRole(demote.id(), Role.LEARNER);
        case MemberChange.Remove remove -> setRole(remove.id(), null);
        default -> {
          NodeId id = ((MemberChange.RemoveLearner) change).id();
          boolean isSuccessor = host(id).isBeingReplaced();
          hosts.put(
              id,
              isSuccessor
                  ? new Host(Role.VOTER, Condition.SILENT)
                  : new Host(null, host(id).condition()));
        }
      }
    }

    private void setRole(NodeId id, @Nullable Role role) {
      hosts.put(id, new Host(role, host(id).condition()));
    }

    /// Lets the listed hosts recover. In a placed group, a host replaces its lost replica itself.
    void heal() {
      for (NodeId id : target) {
        Host host = host(id);
        if (host.condition() == Condition.ABANDONED) {
          hosts.put(id, new Host(Role.VOTER, Condition.SUCCEEDED));
        } else if (host.role() == null && !host.applies()) {
          hosts.put(id, new Host(null, isRoot ? Condition.EMPTY : Condition.ABLE));
        } else if (host.role() != null && !host.isBeingReplaced() && !(isRoot && host.applies())) {
          hosts.put(id, new Host(host.role(), Condition.ABLE));
        }
      }
    }

    @Override
    public String toString() {
      return hosts.toString();
    }
  }

  @ParameterizedTest
  @CsvSource({"true, 3", "true, 4", "false, 3", "false, 4"})
  void everyStepThatMayStartIsSafe(boolean isRoot, int listed) {
    for (Cluster cluster : clusters(isRoot, listed)) {
      for (int other = -1; other < IDS.size(); other++) {
        NodeId outdated = other < 0 ? null : IDS.get(other);
        for (Step step : cluster.plan(outdated)) {
          if (step.blockedBy() == null && !isSafe(cluster, step, outdated)) {
            throw new AssertionError(step + " in " + cluster + ", outdated: " + outdated);
          }
        }
      }
    }
  }

  private static boolean isSafe(Cluster cluster, Step step, @Nullable NodeId outdated) {
    Set<NodeId> deciders = cluster.idsOf(host -> host.role() == Role.VOTER && host.responds());
    deciders.addAll(cluster.target);
    boolean isAgreed =
        deciders.stream()
            .noneMatch(
                id -> id.equals(outdated) || cluster.host(id).condition() == Condition.SILENT);
    MemberChange first = step.changes().getFirst();
    if (step.action() == Action.VOTERS) {
      Cluster next =
          new Cluster(cluster.isRoot, cluster.target.size(), List.copyOf(cluster.hosts.values()));
      step.changes().forEach(change -> next.apply(Action.VOTERS, change));
      return isAgreed
          && next.idsOf(host -> host.role() == Role.VOTER).equals(cluster.target)
          && cluster
              .idsOf(host -> host.role() != null && host.condition() == Condition.ABLE)
              .containsAll(cluster.target)
          && cluster.idsOf(Host::isBeingReplaced).isEmpty()
          && !(cluster.isRoot
              && step.changes().stream().anyMatch(MemberChange.Remove.class::isInstance));
    } else if (step.changes().size() > 1) {
      return false;
    } else if (first instanceof MemberChange.Replace replace) {
      Condition lost = cluster.host(replace.old()).condition();
      return replace.old().equals(replace.id())
          && (lost == Condition.EMPTY || lost == Condition.SUCCEEDED);
    } else if (first instanceof MemberChange.AddLearner add) {
      Host host = cluster.host(add.id());
      return host.role() == null
          && (step.action() == Action.ADD
              ? host.applies()
              : isAgreed && cluster.target.contains(add.id()));
    }
    NodeId id = ((MemberChange.RemoveLearner) first).id();
    Host host = cluster.host(id);
    boolean mayLeave =
        host.role() == Role.LEARNER && isAgreed && !(cluster.isRoot && host.responds());
    return (step.action() == Action.DROP) == cluster.isRoot
        && !cluster.target.contains(id)
        && (mayLeave || host.condition() == Condition.ABANDONED);
  }

  @ParameterizedTest
  @CsvSource({"true, 3", "true, 4", "false, 3", "false, 4"})
  void groupReachesTheListOnceTheListedHostsAreWell(boolean isRoot, int listed) {
    for (Cluster cluster : clusters(isRoot, listed)) {
      String start = cluster.toString();
      cluster.heal();
      List<Step> steps = cluster.plan(null);
      for (int taken = 0; !steps.isEmpty(); taken++, steps = cluster.plan(null)) {
        Step next =
            steps.stream().filter(step -> step.blockedBy() == null).findFirst().orElse(null);
        if (next == null || taken > 3 * IDS.size()) {
          throw new AssertionError(start + " is stuck at " + cluster + " with " + steps);
        }
        next.changes().forEach(change -> cluster.apply(next.action(), change));
      }

      assertThat(cluster.idsOf(host -> host.role() == Role.VOTER))
          .as(start)
          .isEqualTo(cluster.target);
      // An empty replica of a placed group destroys itself. Any other needs a leader's decision.
      Predicate<Host> isLeftOver =
          host ->
              isRoot
                  ? host.applies() || (host.role() != null && !host.responds())
                  : host.role() == Role.LEARNER || host.condition() == Condition.FORGOTTEN;
      assertThat(cluster.idsOf(isLeftOver)).as(start).isEmpty();
    }
  }
}
