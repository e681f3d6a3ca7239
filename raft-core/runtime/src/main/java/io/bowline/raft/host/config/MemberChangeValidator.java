package io.bowline.raft.host.config;

import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.internal.Problems;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Validates the arguments of a membership change. Checks that depend on the current membership are
/// left to the leader.
public final class MemberChangeValidator {
  /// The largest number of individual changes in one membership change request: four for each
  /// member of the largest allowed group.
  private static final int MAX_CHANGES = 4 * Membership.MAX_MEMBERS;

  private MemberChangeValidator() {}

  /// Throws a `ConfigException` that lists every problem, if there are any.
  public static void requireValid(List<MemberChange> changes, Duration within, long withinBytes) {
    Problems problems = new Problems("the membership change");
    problems.within("changes", changes.size(), 1, MAX_CHANGES);
    problems.within("within", within, Duration.ofNanos(1), Duration.ofDays(365));
    problems.within("withinBytes", withinBytes, 1, Long.MAX_VALUE);
    changes.forEach(change -> check(change, problems));
    problems.throwIfAny();
  }

  private static void check(MemberChange change, Problems problems) {
    switch (change) {
      case MemberChange.AddVoter add -> checkIdAndAddress(add.id(), add.address(), problems);
      case MemberChange.AddLearner add -> checkIdAndAddress(add.id(), add.address(), problems);
      case MemberChange.Replace replace -> {
        problems.given("old", replace.old(), "pass the ID of the member to replace");
        checkIdAndAddress(replace.id(), replace.address(), problems);
      }
      case MemberChange.Move move -> checkIdAndAddress(move.id(), move.address(), problems);
      case MemberChange.Settings to ->
          problems.given("settings", to.settings(), "pass the new group settings");
      case MemberChange.Promote _,
          MemberChange.Demote _,
          MemberChange.Remove _,
          MemberChange.RemoveLearner _,
          MemberChange.Describe _,
          MemberChange.RaiseFeatureLevel _,
          MemberChange.RaiseApplicationLevel _ -> {}
    }
  }

  private static void checkIdAndAddress(
      @Nullable NodeId id, @Nullable String address, Problems problems) {
    problems.given("id", id, "pass the ID of the node that the change applies to");
    String problem = address == null ? "is missing. Use host:port" : AddressParser.problem(address);
    problems.unless(problem == null, "address '%s' of '%s' %s", address, id, problem);
  }
}
