package io.bowline.raft;

import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Problems;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Checks an operator's wish for what is wrong with it whatever the membership is. */
final class MemberChangeValidator {
  /** Each member could be named in four ways. */
  private static final int MOST_CHANGES = 4 * Membership.MAX_MEMBERS;

  private MemberChangeValidator() {}

  /** Throws a ConfigException that names every problem. */
  static void require(List<MemberChange> changes, Duration within, long withinBytes) {
    Problems problems = new Problems("the change of members");
    problems.within("changes", changes.size(), 1, MOST_CHANGES);
    problems.within("within", within, Duration.ofNanos(1), Duration.ofDays(365));
    problems.within("withinBytes", withinBytes, 1, Long.MAX_VALUE);
    changes.forEach(change -> check(change, problems));
    problems.throwIfAny();
  }

  private static void check(MemberChange change, Problems problems) {
    if (change instanceof MemberChange.AddVoter add) {
      place(add.id(), add.address(), problems);
    } else if (change instanceof MemberChange.AddLearner add) {
      place(add.id(), add.address(), problems);
    } else if (change instanceof MemberChange.Replace replace) {
      problems.given("old", replace.old(), "name the member that goes");
      place(replace.id(), replace.address(), problems);
    } else if (change instanceof MemberChange.Move move) {
      place(move.id(), move.address(), problems);
    } else if (change instanceof MemberChange.Settings to) {
      problems.given("settings", to.settings(), "give them");
    }
  }

  private static void place(@Nullable NodeId id, @Nullable String address, Problems problems) {
    problems.given("id", id, "name the node");
    String problem =
        address == null ? "is missing: write host:port" : AddressParser.problem(address);
    problems.unless(problem == null, "address '%s' of '%s' %s", address, id, problem);
  }
}
