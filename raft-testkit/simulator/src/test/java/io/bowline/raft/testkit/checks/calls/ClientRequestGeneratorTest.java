package io.bowline.raft.testkit.checks.calls;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.checks.model.GeneratorModel;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.workload.Ledger;
import org.junit.jupiter.api.Test;

class ClientRequestGeneratorTest {
  @Test
  void stopsWritesEvenInARunWithoutQueries() {
    Ledger ledger = new Ledger();
    var generator = new ClientRequestGenerator<>(ledger, new GeneratorModel<>(ledger));
    Prng random = new Prng(1);
    generator.onlyCommands();

    generator.stopWrites(true);
    assertThat(generator.next(false, random, 1).query()).isTrue();

    generator.stopWrites(false);
    assertThat(generator.next(true, random, 2).query()).isFalse();
  }
}
