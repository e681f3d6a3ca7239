package com.example.visits;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.jqwik.RaftArbitraries;
import io.bowline.raft.testkit.jqwik.RaftProperty;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AfterContainer;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/// Checks the README's report against that of a property which, as there, has no annotation.
class ReadmeReportTest {
  private static final RocksService STORES_ONE =
      RocksService.of(Visits.COUNTS)
          .command(
              Visits.VISIT, (guest, tx) -> tx.merge(Visits.COUNTS, guest, 1L, (_, one) -> one));

  @Property(seed = "1", shrinking = ShrinkingMode.FULL)
  @AddLifecycleHook(KeepsTheFailure.class)
  void failsAsTheReadmeShows(@ForAll("seeds") long seed) {
    RaftProperty.run(
        RunPlan.of(seed).withNodes(3).withClients(2).withSchedule(FaultSchedule.none()),
        ServiceUnderTest.of(STORES_ONE)
            .asking(_ -> Visits.VISIT.command("ada"))
            .explainedBy(0L, (n, _) -> n + 1, (n, _) -> Visits.VISIT.reply(n)));
  }

  @Provide
  Arbitrary<Long> seeds() {
    return RaftArbitraries.seeds();
  }

  /// The report is complete only after the property's hooks have run.
  @AfterContainer
  static void checkTheReport() throws IOException {
    Throwable report = KeepsTheFailure.FAILURE.get();
    String start = report.getMessage().substring(0, report.getMessage().indexOf("suspect "));

    assertThat(Files.readString(Path.of("../../README.md"))).contains("```text\n" + start + "```");
    assertThat(report.getCause()).isInstanceOf(SimulationFailure.class);
  }

  static final class KeepsTheFailure implements AroundPropertyHook {
    static final AtomicReference<Throwable> FAILURE = new AtomicReference<>();

    @Override
    public PropertyExecutionResult aroundProperty(
        PropertyLifecycleContext context, PropertyExecutor property) {
      PropertyExecutionResult result = property.execute();
      FAILURE.set(result.throwable().orElseThrow());
      return result.mapToSuccessful();
    }
  }
}
