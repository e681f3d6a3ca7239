package io.bowline.raft.testkit.checks.calls;

import static io.bowline.raft.testkit.values.ValueText.printable;

import io.bowline.raft.runtime.call.CallStore;
import io.bowline.raft.testkit.checks.FailureKind;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Compares the pending calls to other systems with those that a service's model expects.
public final class StartedCallCheck {
  private StartedCallCheck() {}

  /// Checks the replica that is the first to apply a command, before it applies the next one.
  public static void check(
      ServiceRunContext<?, ?> service, CallStore replica, long index, Object command) {
    service
        .application()
        .expectedCalls()
        .forEach((table, keys) -> {
          Object model = service.generatorModel().latestState("the test uses expectingCalls");
          Set<String> missing = new TreeSet<>(keys.apply(model));
          List<String> unexpected =
              replica.pendingKeys(table).stream().filter(key -> !missing.remove(key)).toList();
          if (!missing.isEmpty() || !unexpected.isEmpty()) {
            String problem =
                "after %s at %s, call table '%s' lacks the calls %s, and has the unexpected calls %s"
                    .formatted(
                        printable(command),
                        index,
                        table,
                        printable(missing),
                        printable(unexpected));
            throw FailureKind.SERVICE.mark(service.simulation().failure("CALLS_STARTED", problem));
          }
        });
  }
}
