package io.bowline.raft.testkit.junit;

import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.TestTemplate;
import org.junit.jupiter.api.extension.ExtendWith;

/// Runs a test method once for each seed in a range, passing it a new [SimCluster] each time. The
/// test stops at the first failing seed and prints a command to replay it.
///
/// `-Dbowline.seed=0x5DEE` runs only that seed. `-Dbowline.seeds=1000` overrides the number of
/// seeds.
///
/// A run ignores interrupts, so JUnit's `@Timeout` needs `threadMode = SEPARATE_THREAD`.
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
@Retention(RetentionPolicy.RUNTIME)
@Documented
@TestTemplate
@ExtendWith(SimTestExtension.class)
public @interface SimTest {
  /// The number of seeds to run, at least 1.
  int seeds() default 20;

  /// The first seed of the range. A fixed range makes every build cover the same runs.
  long firstSeed() default 1;

  /// Whether to start at a random seed instead of [#firstSeed]. The test display names show the
  /// seeds used.
  boolean fresh() default false;

  /// The number of voters, 1 to 7, or 0 to choose randomly per seed.
  int nodes() default 0;

  /// The number of clients, 1 to 16, or 0 to choose randomly per seed.
  int clients() default 0;

  /// How the nodes store the group. In a host directory, the group also quiesces when it is idle.
  ///
  /// @return the layout of all nodes
  StorageLayout layout() default StorageLayout.GROUP_DIRECTORY;

  /// Whether every second seed tests the upgrade from the service's `upgradedFrom` version, as
  /// [io.bowline.raft.testkit.RunPlan#withUpgrade] describes.
  ///
  /// @return false to run only the current version
  boolean upgrade() default false;

  /// The categories from which random faults are chosen. An empty array disables random faults.
  FaultArea[] faults() default {
    FaultArea.NETWORK,
    FaultArea.NODE,
    FaultArea.DISK,
    FaultArea.CLOCK,
    FaultArea.CLIENT,
    FaultArea.OPERATOR,
    FaultArea.FOREIGN,
    FaultArea.CALM
  };

  /// An explicit fault schedule that replaces the random faults, in the format of
  /// [io.bowline.raft.testkit.faults.FaultSchedule#format]. Failure reports print this format. If
  /// empty, faults are chosen randomly; for a run without faults, give only a comment, such as `"#
  /// no faults"`.
  String schedule() default "";

  /// The maximum number of client operations. Unlimited by default. A low limit can end the
  /// workload before the first fault.
  long operations() default Long.MAX_VALUE;

  /// The duration of the workload and fault injection in seconds of virtual time, after which all
  /// faults end. With 0, each seed chooses 10 to 40 seconds.
  ///
  /// For random faults, keep the default, or choose at least 20. A calm period without faults takes
  /// up to 12 seconds of each run, so a run of 6 seconds or less rarely has any fault. The test
  /// prints a warning if all its runs were calm throughout. A [#schedule] gets no such period.
  int seconds() default 0;

  /// The maximum number of extra runs spent on reducing a failure to the fewest faults that cause
  /// it, 0 to 500. They also end after 30 s of CPU time. Zero disables this shrinking, and the
  /// search for the few commands that show the bug.
  int shrinking() default 150;
}
