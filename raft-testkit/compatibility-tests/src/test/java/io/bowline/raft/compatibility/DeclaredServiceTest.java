package io.bowline.raft.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.NodeStatus;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.grpc.LocalCluster;
import io.bowline.raft.model.BackupOutcome;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimerTable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Checks that a host takes a service's levels and tables from its declaration.
@Tag("slow")
class DeclaredServiceTest {
  record Ban(String customer) {}

  record NewBan(String customer, @Nullable String reason) {}

  private static final Table<String, String> BANS = Table.of("bans", KeyCodec.utf8(), Codec.utf8());
  private static final CommandType<String, String> BAN =
      CommandType.of("ban", Codec.utf8(), Codec.utf8());
  private static final RocksService HANDLERS =
      RocksService.withoutSafeguards()
          .command(BAN, (customer, tx) -> tx.merge(BANS, customer, "x", String::concat));
  private static final RocksService FIRST = HANDLERS.tables(BANS);
  private static final RocksService RENAMED =
      HANDLERS.tables(Table.of("banned", KeyCodec.utf8(), Codec.utf8()));
  private static final RocksService RETYPED =
      HANDLERS.tables(Table.of("bans", KeyCodec.int64(), Codec.utf8()));

  private LocalCluster.Service<Command, Reply> version = node -> node.group(FIRST);
  private LocalCluster<Command, Reply> cluster;
  private NodeId id;
  private Path directory;

  @BeforeEach
  void start() throws Exception {
    cluster =
        LocalCluster.start(
            1,
            node -> {
              directory = node.directory();
              return version.describe(node);
            });
    id = cluster.nodes().getFirst();
    assertThat(ban()).isEqualTo("x");
  }

  @AfterEach
  void stop() {
    System.clearProperty("bowline.allowUndeclaredTables");
    cluster.close();
  }

  @Test
  void renamedTableRefusesToOpenAndRollsBack() throws Exception {
    assertThatThrownBy(() -> deploy(RENAMED)).hasMessageContaining("rows in table 'bans'");

    deploy(FIRST);
    assertThat(ban()).isEqualTo("xx");
    assertThat(failures()).isEqualTo("[]");
  }

  @Test
  void retypedKeyIsReportedAsSoonAsTheNodeOpens() {
    deploy(RETYPED);

    assertThat(failures()).contains("cannot read table 'bans'");
  }

  @Test
  void haltOnAnUndecodableRowEndsWithTheVersionThatWroteIt() throws Exception {
    Table<String, Long> counts = Table.of("bans", KeyCodec.utf8(), Codec.int64());
    keepOnlyASnapshot();
    deploy(
        RocksService.of(counts)
            .command(BAN, (customer, tx) -> tx.get(counts, customer).toString()));

    assertThat(haltAfterBan())
        .contains("table 'bans' does not decode", "run the version that wrote", "fix the codec")
        .doesNotContain("--stop-before", "rejectingExceptions", "fix the state machine");

    deploy(FIRST);
    assertThat(ban()).isEqualTo("xxx");
  }

  @Test
  void haltOnAnUndecodableTimerKeyDoesNotBlameTheHandler() {
    TimerTable<Integer> expiry =
        TimerTable.of("expiry", KeyCodec.utf8().map(Integer::valueOf, id -> "#" + id));
    deploy(
        RocksService.of(BANS)
            .timers(expiry, (_, _) -> {})
            .command(
                BAN,
                (customer, tx) -> {
                  expiry.schedule(tx, 1, Duration.ofMillis(1));
                  return customer;
                }));

    assertThat(haltAfterBan())
        .contains("timer table 'expiry' does not decode", "fix the codec")
        .doesNotContain("handler");
  }

  private String haltAfterBan() {
    var _ = cluster.client().submit(BAN, "mallory");
    return await().until(() -> status().haltedBecause(), Objects::nonNull);
  }

  @Test
  void renamedTableHaltsAfterARestoreAndRollsBack() throws Exception {
    keepOnlyASnapshot();
    deploy(RENAMED);
    await()
        .untilAsserted(() -> assertThat(status().haltedBecause()).contains("rows in table 'bans'"));
    assertThat(status().lastApplied()).isZero();

    deploy(FIRST);
    assertThat(ban()).isEqualTo("xx");
  }

  @Test
  void retypedKeyIsReportedBeforeARestoredReplicaServes() throws Exception {
    keepOnlyASnapshot();
    deploy(RETYPED);
    await().until(() -> status().lastApplied() > 0);

    assertThat(failures()).contains("cannot read table 'bans'");
  }

  @Test
  void propertyAllowsAnUndeclaredTableButItsUseIsReported() throws Exception {
    System.setProperty("bowline.allowUndeclaredTables", "true");
    deploy(RENAMED);
    assertThat(failures()).isEqualTo("[]");
    assertThat(ban()).isEqualTo("xx");

    keepOnlyASnapshot();
    deploy(RENAMED);
    assertThat(ban()).isEqualTo("xxx");
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(failures()).contains("uses table 'bans'", "next start"));
  }

  @Test
  void levelsOfTheServiceAndTheBuilderMustAgreeIfBothAreSet() throws Exception {
    RocksService second = FIRST.applicationLevel(2).oldestApplicationLevel(1);
    assertThatThrownBy(
            () -> restart(node -> node.group(second).applicationLevel(1).oldestApplicationLevel(2)))
        .hasMessageContainingAll(
            "applicationLevel=1, but the service sets 2",
            "oldestApplicationLevel=2, but the service sets 1");

    restart(node -> node.group(second).applicationLevel(2));
    restart(node -> node.group(FIRST).applicationLevel(3));
    deploy(second);
    raise(2);
  }

  @Test
  void earlierCodecGuardsOnlyItsCommandAndSeesTheBytesThatWereSent() throws Exception {
    var changed =
        CommandType.of("json", JacksonCodec.stable(NewBan.class), Codec.utf8())
            .before(2, JacksonCodec.stable(Ban.class));
    var raw = CommandType.of("json", Codec.utf8(), Codec.utf8());
    String explicitNull = "{\"customer\":\"eve\",\"reason\":null}";
    deploy(FIRST.command(changed, (in, _) -> in.customer()));
    var client = cluster.client();

    assertThat(ban()).isEqualTo("xx");
    assertThat(client.submitAndWait(changed, new NewBan("eve", null)).orElseThrow())
        .isEqualTo("eve");
    assertThat(client.submitAndWait(raw, explicitNull))
        .asString()
        .contains("Invalid", "earlier codec of command 'json'");

    raise(2);
    assertThat(client.submitAndWait(raw, explicitNull).orElseThrow()).isEqualTo("eve");
  }

  private void keepOnlyASnapshot() throws IOException {
    // A backup leaves a snapshot with the whole state.
    assertThat(cluster.node(id).admin().backup(OutputStream.nullOutputStream()).join())
        .isInstanceOf(BackupOutcome.Written.class);
    cluster.stop(id);
    try (Stream<Path> files = Files.walk(directory.getParent())) {
      Path database = files.filter(file -> file.endsWith("database")).findAny().orElseThrow();
      Files.move(database, directory.resolve("old-database"));
    }
  }

  private void deploy(RocksService service) {
    restart(node -> node.group(service));
  }

  private void restart(LocalCluster.Service<Command, Reply> next) {
    version = next;
    cluster.restart(id);
  }

  private void raise(int level) throws Exception {
    ban(); // A restarted leader refuses the change until it has committed an entry.
    assertThat(cluster.node(id).admin().raiseApplicationLevel(level).join())
        .isInstanceOf(MembershipOutcome.Done.class);
  }

  private String ban() throws Exception {
    return cluster.client().submitAndWait(BAN, "mallory").orElseThrow();
  }

  private NodeStatus status() {
    return cluster.node(id).status().join();
  }

  private String failures() {
    return status().service().failures().toString();
  }
}
