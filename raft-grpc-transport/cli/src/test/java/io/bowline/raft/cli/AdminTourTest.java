package io.bowline.raft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.RaftNode;
import io.bowline.raft.fixtures.OpenSslCa;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.grpc.proto.SettingsView;
import io.bowline.raft.model.BackupOutcome;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.TransferOutcome;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs every admin command and triggers every refusal against three processes with TLS, under an
/// open-loop load of `-Dtour.rate` writes per second. Writes the transcripts to `target`. Run it
/// with `-Plong -Dtest=AdminTourTest`.
@Tag("long")
@Timeout(600)
class AdminTourTest {
  private static final int RATE = Integer.getInteger("tour.rate", 2_000);

  @TempDir Path directory;

  @SuppressWarnings("NullAway.Init") // set by the test for each output format
  private AdminFixture tour;

  @ParameterizedTest
  @ValueSource(strings = {"table", "json"})
  void noWriteFailsDuringAdminCommandsAndBackupContainsAcknowledgedWrites(String format)
      throws Exception {
    try (AdminFixture open = new AdminFixture(directory, format)) {
      tour = open;
      tour.bootstrap("orders", 3);
      try (BackgroundWriteLoad load =
          new BackgroundWriteLoad(
              tour.nodes.addresses(),
              OpenSslCa.tls(tour.authority.directory().resolve("client/shop")),
              RATE)) {
        checkStatusAndTransfer();
        long index = backup();
        checkMembershipChanges();
        AdminRefusalScenarios refusals = new AdminRefusalScenarios(tour);
        refusals.invalidRequests();
        refusals.unauthorizedCallers();
        refusals.unreachableMembers();
        refusals.snapshotFailures();
        refusals.limits();
        long writes = load.stopAndVerify();
        restore(load.countsAt(index));
        writeTranscript(format, writes);
      }
      assertThat(tour.refusals)
          .containsAll(refusalKeys("change", MembershipOutcome.Reason.values()))
          .containsAll(refusalKeys("transfer", TransferOutcome.Reason.values()))
          .containsAll(refusalKeys("snapshot", SnapshotOutcome.Reason.values()))
          .containsAll(refusalKeys("backup", BackupOutcome.Reason.values()));
      assertThat(BowlineMain.commandLine().getSubcommands().get("admin"))
          .isNotNull()
          .satisfies(admin ->
              assertThat(admin.getSubcommands().keySet())
                  .allMatch(name -> tour.transcript.indexOf("$ bowline admin " + name) > 0));
    }
  }

  private static List<String> refusalKeys(String command, Enum<?>[] reasons) {
    return Stream.of(reasons).map(reason -> command + " " + reason).toList();
  }

  private void checkStatusAndTransfer() {
    tour.section(
        "Status and leadership transfer",
        "`BOWLINE_NODES` points to n1, and `BOWLINE_TLS` is set.");
    tour.assertSucceeds("status", "leader", "follower", "n3");
    tour.assertSucceeds("members --watch 2", "replicate", "n3");
    tour.run("doctor", 0, "findings");
    tour.assertSucceeds("can-stop n2 --wait", "n2");
    tour.run("admin can-stop n2 --retire", 1, "still has n2 as a voter");
    tour.run("admin bootstrap", 0, "n1 VOTER");
    tour.assertSucceeds("activate", "was not waiting");
    tour.run("admin pause", 1, "no node that answers runs autopilot");
    tour.run("admin resume", 1, "no node that answers runs autopilot");
    tour.assertSucceeds("view --port 0 --watch 1", "http://localhost:");
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    CompletableFuture<CommandOutput> events = tour.runAsync("admin events --watch 20", printed);
    // The command does not say when it has subscribed, so cause events until it prints one.
    await()
        .until(() -> {
          tour.runUnrecorded("admin snapshot");
          return printed.toString(UTF_8).contains("taken at index");
        });
    tour.assertSucceeds("transfer n2", "n2 leads");
    tour.assertSucceeds(
        "hand-over --nodes " + tour.address(2), "leads in term", "n2 leads no group");
    tour.assertSucceeds("snapshot", "a snapshot of");
    tour.note("meanwhile, in another terminal");
    tour.recordAndAssert(
        "admin events --watch 20",
        events.join(),
        0,
        "leadership",
        "starting leadership transfer",
        "taken at index");
    tour.makeN1Leader("orders");
  }

  private long backup() {
    // A working archiver never ends, so ArchiveCommandTest covers that case.
    tour.run("admin archive " + directory + "/archive --group other --within 1", 1, "NOT_ARCHIVED");
    Matcher index =
        Pattern.compile("up to index (\\d+)")
            .matcher(tour.assertSucceeds("backup " + directory + "/orders.backup"));
    assertThat(index.find()).isTrue();
    return Long.parseLong(index.group(1));
  }

  private void checkMembershipChanges() throws Exception {
    tour.section("Members and settings", "The nodes n4 to n6 are started with `join`.");
    String fourth = tour.startJoiningHost("n4", "orders").host.address();
    tour.run(
        "doctor --nodes " + tour.address(1) + "," + fourth,
        1,
        "n4 of group orders is running but is not a member");
    tour.assertSucceeds("add-learner n4 " + fourth, "n4 LEARNER");
    tour.assertRefused("promote n4,n9", "UNKNOWN_MEMBER");
    tour.assertSucceeds("promote n4", "n4 VOTER");
    tour.assertSucceeds("demote n4", "n4 LEARNER");
    tour.assertSucceeds("describe n4 -1 zone=b");
    tour.assertSucceeds("move n4 " + fourth.replace("127.0.0.1", "localhost"));
    tour.assertSucceeds("members", "zone=b", "localhost");
    tour.assertSucceeds("remove-learner n4");
    tour.assertRefused("add n4 " + fourth, "REMOVED");
    tour.assertSucceeds(
        "add n5 " + tour.startJoiningHost("n5", "orders").host.address(), "n5 VOTER");
    tour.assertSucceeds(
        "replace n5 n6 " + tour.startJoiningHost("n6", "orders").host.address(), "n6 VOTER");
    tour.assertSucceeds("remove n6");
    tour.assertSucceeds("replace-host n3", "n3 is a member of");
    tour.run("admin destroy n3 --group orders --confirm " + "f".repeat(32), 1, "MAY_BE_NEEDED");
    tour.assertSucceeds("drain n3", "n3 has drained");
    tour.assertSucceeds("undrain n3", "n3 accepts leadership");
    tour.assertSucceeds("set --sessions 20000 --lease-millis 500");
    tour.assertSucceeds("raise-feature-level 5", "feature level 5");
    tour.assertSucceeds("raise-application-level 2", "application level 2");
    SettingsView settings = tour.view("orders").getSettings();
    assertThat(
            List.of(
                settings.getMaxSessions(),
                settings.getLeaseBoundNanos(),
                settings.getApplicationLevel()))
        .containsExactly(20_000, 500_000_000L, 2);
    tour.makeN1Leader("orders");
  }

  private void restore(Map<String, Long> acknowledged) throws Exception {
    tour.section("Restore", "The backup from above becomes the first node of another cluster.");
    byte[] bytes = Files.readAllBytes(directory.resolve("orders.backup"));
    Files.write(directory.resolve("cut.backup"), Arrays.copyOf(bytes, bytes.length - 1));
    bytes[bytes.length / 2] ^= 1;
    Files.write(directory.resolve("flipped.backup"), bytes);
    String address = "127.0.0.1:" + Ports.free(1).getFirst();
    Path data = directory.resolve("copy/n1/orders");
    String as = " --cluster copy --group orders --node n1 --address " + address;
    for (String bad : List.of("cut", "flipped")) {
      tour.run("restore " + directory + "/" + bad + ".backup " + data + as, 1);
      try (Stream<Path> left = Files.walk(data)) {
        assertThat(left.filter(Files::isRegularFile)).containsOnly(data.resolve("LOCK"));
      }
    }
    String restore = "restore " + directory + "/orders.backup ";
    tour.run(restore + directory + "/logs" + as, 1, "restore into an empty directory");
    tour.run(restore + data + as, 0, "founding");
    tour.run(
        restore + directory + "/again" + as, 1, "was restored as this cluster and group before");
    assertThat(directory.resolve("again")).doesNotExist();
    OpenSslCa copyCa = new OpenSslCa(directory.resolve("copy-tls"), "copy");
    copyCa.issue("node/n1");
    try (AdminTestHost copy = new AdminTestHost(directory, "copy", "n1", address)) {
      assertThat(copy.execute("resume orders")).isEqualTo("ok");
      awaitCounts(copy.node("orders"), acknowledged);
      tour.note("alternatively, send the backup to a running node");
      String to =
          ".backup --cluster copy --group sent --nodes "
              + address
              + " --tls "
              + copyCa.issue("admin/ann");
      String send = "restore " + directory + "/";
      tour.assertRefused(send + "cut" + to, "NOT_RESTORED");
      tour.assertRefused(send + "flipped" + to, "NOT_RESTORED");
      tour.assertRefused(
          send + "orders" + to.replace("--cluster copy", "--cluster shop"), "INVALID");
      tour.assertSucceeds(send + "orders" + to, "restored with this node as its only member");
      tour.assertRefused(send + "orders" + to, "NOT_RESTORED");
      tour.assertRefused(send + "cut" + to, "NOT_RESTORED");
      awaitCounts(copy.node("sent"), acknowledged);
    }
    assertThat(acknowledged.values()).allMatch(count -> count > 0);
  }

  private static void awaitCounts(RaftNode<String, Long> node, Map<String, Long> counts) {
    await()
        .untilAsserted(() ->
            counts.forEach((word, count) ->
                assertThat(node.read(word).join()).hasFieldOrPropertyWithValue("reply", count)));
  }

  private void writeTranscript(String format, long writes) throws IOException {
    String head =
        String.format(
            Locale.ROOT,
            "# Admin commands and refusals%s%n%nWritten by `AdminTourTest` with "
                + "`--output %s`. Three processes with TLS host the group `orders`, and%n"
                + "16 clients send %,d writes per second throughout. None of the %,d "
                + "writes failed, and each was applied once.%n",
            format.equals("json") ? ", as JSON" : "",
            format,
            RATE,
            writes);
    String text = head + tour.transcript + "```\n";
    Files.writeString(
        Path.of("target", format.equals("json") ? "admin-tour-json.md" : "admin-tour.md"), text);
  }
}
