package io.bowline.raft.rocksdb;

import static io.bowline.raft.rocksdb.Alarms.ESTIMATE;
import static io.bowline.raft.rocksdb.Alarms.FIRED;
import static io.bowline.raft.rocksdb.Alarms.NOW;
import static io.bowline.raft.rocksdb.Alarms.PING;
import static io.bowline.raft.rocksdb.Alarms.SET;
import static io.bowline.raft.testkit.ServiceUnderTest.withModel;
import static java.util.stream.Collectors.joining;

import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

class DatesSimTest {
  private record Model(long now, TreeSet<Long> pending, List<Long> fired) {
    static final Model EMPTY = new Model(0, new TreeSet<>(), List.of());

    Model on(Instant date) {
      List<Long> all = new ArrayList<>(fired);
      all.addAll(pending.headSet(date.toEpochMilli(), true));
      return new Model(
          date.toEpochMilli(), new TreeSet<>(pending.tailSet(date.toEpochMilli(), false)), all);
    }

    Model after(Command command) {
      if (command.isBuiltIn()) {
        throw new AssertionError("the model received " + command);
      }
      TreeSet<Long> all = new TreeSet<>(pending);
      if (command.is(SET)) {
        all.add(command.request(SET));
      }
      return new Model(now, all, fired);
    }

    Reply reply(Command command) {
      if (command.is(NOW)) {
        return NOW.reply(now);
      }
      return command.is(SET) ? SET.reply(true) : Reply.tick();
    }
  }

  @SimTest(seeds = 3, clients = 1)
  void timersFireOnceAndInOrderUnderRandomFaultsAndWrongClocks(SimCluster cluster) {
    cluster.run(
        ServiceUnderTest.of(Alarms.SERVICE)
            .asking(
                withModel((RandomGenerator random, Model model) ->
                    random.nextInt(20) > 0 || model.fired().size() > 200
                        ? NOW.command(true)
                        : SET.command(
                            model.now() + random.nextLong(Duration.ofDays(30).toMillis()))))
            .explainedBy(Model.EMPTY, Model::after, Model::reply)
            .advancingDate(Model::on)
            .reading(ESTIMATE, _ -> true, (Model model, Boolean _) -> model.now())
            .reading(
                FIRED,
                _ -> true,
                (Model model, Boolean _) ->
                    model.fired().stream().map(String::valueOf).collect(joining(" "))));
  }

  @SimTest(seeds = 1, nodes = 3, clients = 1, upgrade = true)
  void deployedServiceAddsDatesAtANewApplicationLevel(SimCluster cluster) {
    cluster.run(
        ServiceUnderTest.of(Alarms.withDatesSince(2))
            .asking(random ->
                random.nextBoolean() ? NOW.command(true) : SET.command(random.nextLong(50)))
            .upgradedFrom(
                ServiceUnderTest.of(Alarms.WITHOUT_DATES).asking(_ -> PING.command(true))));
  }
}
