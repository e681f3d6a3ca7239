package io.bowline.raft.testkit.faults;

import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.MembershipChangeKind;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.faults.MemberFault.Trouble;
import java.util.List;
import java.util.stream.Stream;

/// Generates membership changes and their faults for [FaultGenerator].
final class MembershipFaultGenerator {
  private static final long SECOND = 1_000_000_000L;

  /// The kinds of membership change to pick from at random. Add, promote, remove, replace and raise
  /// are listed twice, which makes them twice as likely.
  private static final List<MembershipChangeKind> KINDS =
      Stream.concat(
              Stream.of(MembershipChangeKind.values()),
              Stream.of(
                  MembershipChangeKind.ADD,
                  MembershipChangeKind.PROMOTE,
                  MembershipChangeKind.REMOVE,
                  MembershipChangeKind.REPLACE,
                  MembershipChangeKind.RAISE_FEATURE_LEVEL))
          .toList();

  /// Faults that are picked more often than the others. `BACK_AS_COPY` would otherwise be too rare,
  /// because it applies only to removals, and only if the group can tolerate the data loss.
  private static final List<Trouble> FREQUENT_FAULTS =
      List.of(Trouble.LEADER_DIES, Trouble.BACK_AS_COPY);

  private final FaultGenerator generator;
  private final Nemesis nemesis;
  private final Cluster cluster;
  private final Prng random;

  MembershipFaultGenerator(
      FaultGenerator generator, Nemesis nemesis, Cluster cluster, Prng random) {
    this.nemesis = nemesis;
    this.generator = generator;
    this.cluster = cluster;
    this.random = random;
  }

  void begin() {
    long mean = random.logUniform(3 * SECOND, 15 * SECOND);
    generator.injectRepeatedly(
        random.nextInt(6) == 0,
        mean,
        () -> new OperatorFault.Demote(generator.pickTarget()),
        0.5,
        10);
    generator.injectRepeatedly(
        random.nextInt(4) == 0,
        mean,
        () -> new OperatorFault.LoneMove(generator.pickTarget()),
        3,
        8);
    generator.injectOnce(random.nextInt(12) == 0, 6 * SECOND, MemberFault.LastOfTwo::new, 8, 12);
    boolean hasSpares = cluster.size() > cluster.protocol().bootstrap().initialMemberCount();
    generator.injectRepeatedly(
        hasSpares || random.nextInt(6) == 0,
        random.logUniform(SECOND, 4 * SECOND),
        this::change,
        1,
        6);
    generator.injectOnce(
        hasSpares && random.nextInt(3) == 0,
        5 * SECOND,
        () -> new MemberFault.Exodus(random.nextLong(1L << 32)),
        10,
        20);
    if (hasSpares && random.nextInt(4) == 0) {
      int off = random.nextInt(3);
      nemesis.inject(new MemberFault.Unguarded(off == 0, off == 1), FaultGenerator.WHOLE_RUN);
    }
  }

  private Fault change() {
    Trouble[] all = Trouble.values();
    Trouble often = FREQUENT_FAULTS.get(random.nextInt(FREQUENT_FAULTS.size()));
    Trouble trouble = random.nextInt(5) < 2 ? often : all[random.nextInt(all.length)];
    return new MemberFault.Change(
        KINDS.get(random.nextInt(KINDS.size())), trouble, random.nextLong(1L << 32));
  }
}
