package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Checks that a release test finds mistakes in tables and commands that it never generates.
class DeclaredReleaseSimTest {
  private static final CommandType<String, String> ECHO =
      CommandType.of("echo", Codec.utf8(), Codec.utf8());
  private static final Table<String, String> BANS = Table.of("bans", KeyCodec.utf8(), Codec.utf8());
  private static final RocksService ECHOING =
      RocksService.withoutSafeguards().command(ECHO, (text, _) -> text);
  private static final RocksService FIRST = ECHOING.tables(BANS);

  @SimTest(upgrade = true, seeds = 1, nodes = 1, clients = 1, seconds = 1)
  void retypedKeyFailsAlthoughNoCommandWritesIt(SimCluster cluster) {
    RocksService retyped = ECHOING.tables(Table.of("bans", KeyCodec.int64(), Codec.utf8()));

    assertThatThrownBy(() -> cluster.run(release(FIRST, retyped)))
        .hasMessageContaining("the key of table 'bans' changes from utf8 to int64");
  }

  @SimTest(seeds = 1, nodes = 1, clients = 1, seconds = 1)
  void olderVersionWithoutTheUpgradeOptionFails(SimCluster cluster) {
    assertThatThrownBy(() -> cluster.run(release(FIRST, FIRST)))
        .hasMessageContaining("add upgrade = true");
  }

  @SimTest(
      upgrade = true,
      seeds = 1,
      nodes = 1,
      clients = 1,
      seconds = 3,
      faults = {})
  void earlierCodecThatRefusesOldClientsFails(SimCluster cluster) {
    RocksService wrong =
        RocksService.withoutSafeguards().command(ECHO.before(2, Codec.int64()), (text, _) -> text);

    assertThatThrownBy(() -> cluster.run(release(ECHOING, wrong)))
        .hasMessageContainingAll("VERSIONS_AGREE", "cannot decode 'echo hi'");
  }

  @SimTest(
      seeds = 1,
      nodes = 1,
      clients = 1,
      seconds = 1,
      faults = {})
  void timerTableWithoutAHandlerFails(SimCluster cluster) {
    TimerTable<String> fill = TimerTable.of("fill", KeyCodec.utf8());
    RocksService service =
        RocksService.withoutSafeguards()
            .tables(BANS)
            .command(
                ECHO,
                (text, tx) -> {
                  fill.schedule(tx, text, Duration.ZERO);
                  return text;
                });

    assertThatThrownBy(() -> cluster.run(simulated(service)))
        .hasMessageContaining("uses timer table 'fill'");
  }

  @Test
  void tableAndTimerTableMustEachBeKeptOrRetired() {
    RocksService older = FIRST.timers(TimerTable.of("bans", KeyCodec.utf8()), (_, _) -> {});
    RocksService renamed = ECHOING.tables(Table.of("banned", KeyCodec.utf8(), Codec.utf8()));

    assertRefused(older, renamed.retiredTimerTables("bans"), "  table 'bans' is gone");
    assertRefused(older, renamed.retiredTables("bans"), "timer table 'bans' is gone");
    assertAccepted(older, renamed.retiredTables("bans").retiredTimerTables("bans"));
  }

  @Test
  void levelMustNotFallOrBeSkipped() {
    assertRefused(FIRST.applicationLevel(2), FIRST, "falls from 2 to 1");
    assertRefused(
        FIRST, FIRST.applicationLevel(2).oldestApplicationLevel(2), "supports only level 1");
  }

  @Test
  void commandMayBeRemovedOnlyIfTheOldestLevelRises() {
    RocksService newer = FIRST.applicationLevel(2);
    RocksService older =
        newer.command(CommandType.of("ban", Codec.utf8(), Codec.utf8()), (text, _) -> text);

    assertRefused(older, newer, "command 'ban' is gone");
    assertAccepted(older, newer.oldestApplicationLevel(2));
    assertAccepted(older, ECHOING.applicationLevel(2)); // Its builder may set the oldest level.
  }

  private static void assertRefused(RocksService older, RocksService newer, String problem) {
    assertThatThrownBy(() -> SimulatedCluster.of(1).serve(release(older, newer)))
        .hasMessageContaining(problem);
  }

  private static void assertAccepted(RocksService older, RocksService newer) {
    assertThat(SimulatedCluster.of(1).serve(release(older, newer)).write(ECHO, "hi"))
        .isEqualTo("hi");
  }

  private static ServiceUnderTest<Command, Reply, ?> release(
      RocksService older, RocksService newer) {
    return simulated(newer).upgradedFrom(simulated(older));
  }

  private static ServiceUnderTest<Command, Reply, ?> simulated(RocksService service) {
    return ServiceUnderTest.of(service::inMemory).asking(_ -> ECHO.command("hi"));
  }
}
