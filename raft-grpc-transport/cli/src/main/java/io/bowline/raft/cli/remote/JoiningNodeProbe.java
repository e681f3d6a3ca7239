package io.bowline.raft.cli.remote;

import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.HostView;
import io.bowline.raft.grpc.proto.WishStep;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Asks the node that a membership change adds who it is, to explain why the leader is waiting. The
/// result never stops the change, because the leader may reach addresses that this machine cannot.
final class JoiningNodeProbe {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final Set<WishStep.Kind> ADDITIONS =
      Set.of(WishStep.Kind.ADD, WishStep.Kind.ADD_LEARNER, WishStep.Kind.REPLACE);

  private JoiningNodeProbe() {}

  /// Returns what is wrong with the first node that the steps add, if anything.
  static Optional<String> findProblem(GrpcAdmin admin, Survey.Seen leader, List<WishStep> steps) {
    return steps.stream()
        .filter(step -> ADDITIONS.contains(step.getKind()))
        .findFirst()
        .map(step -> probe(admin, leader, step));
  }

  private static @Nullable String probe(GrpcAdmin admin, Survey.Seen leader, WishStep step) {
    String group = leader.group().getGroup();
    Survey.Answer answer =
        Survey.only(admin, List.of(step.getAddress()), group, TIMEOUT).answers().getFirst();
    HostView host = answer.host();
    String node = "the node at " + step.getAddress();
    if (host == null) {
      return node + " does not answer this machine (" + answer.failure() + ")";
    } else if (!host.getCluster().equals(leader.host().getCluster())) {
      return node + " belongs to cluster " + host.getCluster() + ": correct the address";
    } else if (!host.getNode().equals(step.getId())) {
      return node
          + " identifies itself as "
          + host.getNode()
          + ", not "
          + step.getId()
          + ": correct the ID or the address";
    } else if (host.getGroupsCount() == 0) {
      return node + " does not host group " + group + ": open the group there in join mode";
    }
    return null;
  }
}
