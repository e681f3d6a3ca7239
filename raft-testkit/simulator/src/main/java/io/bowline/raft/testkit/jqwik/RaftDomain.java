package io.bowline.raft.testkit.jqwik;

import io.bowline.raft.testkit.faults.Fault;
import io.bowline.raft.testkit.faults.FaultSchedule;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Provide;
import net.jqwik.api.domains.DomainContextBase;

/// A jqwik domain that generates all kinds of fault for three nodes and two clients. With
/// `@Domain(RaftDomain.class)`, `@ForAll FaultSchedule` and `@ForAll Fault` parameters need no
/// provider method.
public final class RaftDomain extends DomainContextBase {
  private static final int NODES = 3;
  private static final int CLIENTS = 2;

  /// Creates the domain; jqwik calls this once per property.
  public RaftDomain() {}

  /// Generates a single fault of any kind.
  @Provide
  public Arbitrary<Fault> faults() {
    return RaftArbitraries.faults(NODES, CLIENTS).any();
  }

  /// Generates a schedule with faults of any kind.
  @Provide
  public Arbitrary<FaultSchedule> schedules() {
    return RaftArbitraries.schedules(faults());
  }
}
