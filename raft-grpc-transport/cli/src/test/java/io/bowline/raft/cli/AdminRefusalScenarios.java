package io.bowline.raft.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Scenarios that make admin commands fail with each possible refusal reason. Scenarios that inject
/// faults use groups of their own, so that they do not interrupt the test's background writes.
final class AdminRefusalScenarios {
  private final AdminFixture tour;
  private final String unusedAddress;

  AdminRefusalScenarios(AdminFixture tour) {
    this.tour = tour;
    this.unusedAddress = "127.0.0.1:" + tour.unusedPort();
  }

  void invalidRequests() {
    tour.section("Mistakes", "None of these commands changes the group.");
    tour.assertRefused("remove n3 --only --nodes " + tour.address(2), "NOT_LEADER");
    tour.assertRefused("remove n9", "UNKNOWN_MEMBER");
    tour.assertRefused("remove-learner n2", "WRONG_ROLE");
    tour.assertRefused("replace n2 n2 " + tour.address(2), "SAME_DIRECTORY");
    tour.assertRefused("add n2 " + unusedAddress, "ID_TAKEN");
    tour.assertRefused("add n9 " + tour.address(2), "ADDRESS_TAKEN");
    tour.assertRefused("move n2 " + tour.address(2), "UNCHANGED");
    tour.assertRefused("set --sessions 0", "INVALID");
    tour.assertRefused("raise-application-level 3", "TOO_OLD");
    tour.assertRefused("demote n2 --at 1", "CONFLICT");
    tour.assertRefused("remove n2 --group odrers", "NOT_SERVED");
    tour.assertRefused("add n9 " + unusedAddress + " --within 2", "NOT_REACHED");
    tour.note("in another terminal, add n9 waits");
    CompletableFuture<CommandOutput> waits = tour.runAsync("admin add n9 " + unusedAddress);
    await()
        .until(() ->
            waits.isDone() || tour.runUnrecorded("admin remove n9").out().contains("RUNNING"));
    tour.assertRefused("demote n2", "RUNNING");
    tour.assertSucceeds("cancel");
    tour.assertRefused("add n9 " + unusedAddress, waits.join(), "CANCELLED");
    tour.assertRefused("transfer n3 --only --nodes " + tour.address(2), "NOT_LEADER");
    tour.assertRefused("transfer n1", "SELF");
    tour.assertRefused("transfer n9", "UNKNOWN_MEMBER");
    tour.assertRefused("backup " + tour.directory + "/orders.backup", "SINK_FAILED");
    tour.assertRefused("backup " + tour.directory + "/nowhere/orders.backup", "SINK_FAILED");
  }

  void unauthorizedCallers() throws IOException {
    tour.section("Unauthorized callers", "Every command needs an admin certificate.");
    Path certificates = tour.authority.directory();
    tour.run("admin status --tls " + certificates + "/client/shop", 4, "/admin/NAME");
    tour.authority.issue("expired", "shop/admin/ann", -1);
    tour.run("admin status --tls " + certificates + "/expired", 4, "has expired");
    tour.run("admin status --plaintext", 4, "NO_ANSWER");
    tour.run("admin status --nodes " + unusedAddress, 4, "connection refused");
    tour.assertRefused("remove n2 --tls " + certificates + "/node/n1", "NOT_ALLOWED");
  }

  void unreachableMembers() {
    tour.section(
        "Members that do not answer",
        "Group `side` has three voters, and some of its messages are dropped.");
    tour.bootstrap("side", 3);
    tour.note("all messages from n3 are dropped");
    tour.sendControl(3, "on side mute");
    tour.awaitStatus("side", view -> view.getMayFail() == 0);
    tour.assertRefused("remove n2 --group side", "NO_QUORUM");
    tour.assertRefused("transfer n3 --group side", "NOT_REACHED");
    tour.run(
        "doctor --group side", 1, "n3 of group side is not responding", "one more of its 3 voters");
    tour.sendControl(3, "off side mute");
    tour.makeN1Leader("side");
    tour.note("TimeoutNow is delivered to the wrong member");
    tour.sendControl(1, "on side wrong-successor");
    tour.runUnrecorded("admin describe n3 0 a --group side");
    tour.assertRefused("transfer n2 --group side", "OVERTAKEN");
    tour.sendControl(1, "off side wrong-successor");
    tour.makeN1Leader("side");
    tour.sendControlToAll("close side");
    lostEntries();
    divergedReplicas();
  }

  private void divergedReplicas() {
    // A group bootstraps at its hosts' level, so only an upgraded one has a level to raise.
    tour.sendControlToAll("on split old-release");
    tour.bootstrap("split", 2);
    tour.sendControlToAll("off split old-release");
    for (int node = 1; node <= 2; node++) {
      tour.sendControl(node, "close split");
      tour.sendControl(node, "resume split");
    }
    tour.makeN1Leader("split");
    tour.note("n2 miscounts in group split");
    tour.sendControl(2, "on split miscounts");
    tour.sendControl(1, "write split word 1");
    tour.awaitStatus("split", view -> view.containsDivergedFrom("n2"));
    tour.assertRefused("raise-application-level 2 --group split", "DIVERGED");
    tour.assertSucceeds("raise-application-level 2 --group split --skip-comparison");
    tour.sendControl(1, "close split");
    tour.sendControl(2, "close split");
    tour.sendControl(2, "off split miscounts");
  }

  private void lostEntries() {
    tour.bootstrap("stuck", 3);
    tour.note("no entries arrive in group stuck");
    tour.awaitStatus(
        "stuck",
        view ->
            view.getMembersList().stream()
                .allMatch(member -> member.getReplication().getLagEntries() == 0));
    tour.sendControlToAll("on stuck no-entries");
    tour.assertSucceeds("transfer n2 --group stuck");
    tour.assertRefused("demote n3 --group stuck --within 1", "NOT_READY");
    String transfer = "transfer n3 --group stuck --only --nodes " + tour.address(2);
    List<CommandOutput> both =
        Stream.of(tour.runAsync("admin " + transfer), tour.runAsync("admin " + transfer))
            .map(CompletableFuture::join)
            .sorted(Comparator.comparing(one -> one.out().contains("RUNNING")))
            .toList();
    tour.assertRefused(transfer, both.get(0), "NOT_CAUGHT_UP");
    tour.note("and meanwhile, in another terminal");
    tour.assertRefused(transfer, both.get(1), "RUNNING");
    tour.sendControlToAll("off stuck no-entries");
    tour.makeN1Leader("stuck");
    tour.sendControlToAll("on stuck no-entries");
    tour.run("admin demote n3 --group stuck --within 1", 3, "unknown");
    tour.sendControlToAll("off stuck no-entries");
    tour.sendControlToAll("close stuck");
  }

  void snapshotFailures() throws IOException {
    tour.section(
        "Snapshots that fail",
        "Group `solo` has one voter, `plain` does not support snapshots, and `new` "
            + "is still bootstrapping.");
    String backup = "backup " + tour.directory + "/other.backup --group ";
    tour.bootstrap("solo", 1);
    tour.bootstrap("plain", 1);
    tour.sendControl(1, "found new n1=" + tour.address(1) + " n2=" + tour.address(2));
    tour.assertRefused("snapshot --group plain", "NOT_SUPPORTED");
    tour.assertRefused(backup + "plain", "NO_SNAPSHOT");
    tour.assertRefused("snapshot --group new", "NOTHING_APPLIED");
    tour.assertRefused("transfer --group new", "NOT_SERVED");
    withFault(
        "snapshot-throws",
        "writing the snapshot throws an exception",
        () -> tour.assertRefused("snapshot --group solo", "FAILED"));
    withFault(
        "unreadable", "disk reads fail", () -> tour.assertRefused(backup + "solo", "UNREADABLE"));
    tour.sendControl(1, "write solo word 1");
    withFault(
        "snapshot-stalls",
        "writing the snapshot stalls",
        () -> {
          tour.assertRefused(backup + "solo --within 2", "TIMED_OUT");
          tour.assertRefused("snapshot --group solo --within 1", "IN_PROGRESS");
          tour.assertRefused(backup + "solo --within 2", "IN_PROGRESS");
        });
    assertThat(tour.directory.toFile().list()).noneMatch(name -> name.startsWith("other.backup"));
    tour.awaitStatus("solo", view -> view.getSnapshotWorkCount() == 0);
    write("solo", 1);
    withFault(
        "snapshot-stalls",
        "writing the next snapshot stalls too",
        () -> tour.assertRefused("snapshot --group solo --within 1", "TIMED_OUT"));
    tour.awaitStatus("solo", view -> view.getSnapshotWorkCount() == 0);
    tour.sendControl(1, "close new");
    tour.sendControl(1, "close plain");
    lostState();
  }

  private void lostState() throws IOException {
    tour.bootstrap("lost", 2);
    // The log is compacted up to the older of the two snapshots that a node keeps.
    for (int i = 0; i < 3; i++) {
      write("lost", 100);
      assertThat(tour.runUnrecorded("admin snapshot --group lost").exit()).isZero();
    }
    tour.sendControl(2, "close lost");
    tour.sendControl(1, "close lost");
    tour.note("n1 restarts group lost with corrupt snapshots, while n2 is down");
    try (Stream<Path> files = Files.list(tour.directory.resolve("shop/n1/lost/snapshots"))) {
      for (Path file : files.filter(name -> name.toString().endsWith(".snapshot")).toList()) {
        byte[] bytes = Files.readAllBytes(file);
        // Most of a small snapshot is padding, so corrupt a byte of the state itself.
        bytes[new String(bytes, ISO_8859_1).indexOf("x".repeat(100))] ^= 1;
        Files.write(file, bytes);
      }
    }
    tour.sendControl(1, "resume lost");
    tour.assertRefused("snapshot --group lost --only", "STATE_LOST");
    tour.sendControl(1, "close lost");
  }

  /// Writes commands of 1,000 bytes, and waits until n1 has applied them.
  private void write(String group, int count) throws IOException {
    long applied = tour.view(group).getApplied() + count;
    tour.sendControl(1, "write " + group + " " + "x".repeat(1_000) + " " + count);
    tour.awaitStatus(group, view -> view.getApplied() >= applied);
  }

  private void withFault(String name, String note, Runnable during) {
    tour.note(note);
    tour.sendControl(1, "on solo " + name);
    during.run();
    tour.sendControl(1, "off solo " + name);
  }

  void limits() throws Exception {
    tour.section("Limits", "These commands also use group `solo`.");
    tour.assertRefused("remove n1 --group solo", "LAST_VOTER");
    tour.assertRefused("transfer --group solo", "NOT_A_VOTER");
    tour.sendControl(2, "join solo");
    withFault(
        "no-entries",
        "no entries arrive",
        () ->
            tour.assertRefused(
                "add n2 " + tour.address(2) + " --group solo --within 3", "NOT_CAUGHT_UP"));
    tour.note("62 more learners are added");
    for (int i = 0; i < 62; i++) {
      try (AdminTestHost guest = tour.startJoiningHost("g" + i, "solo")) {
        CommandOutput added =
            tour.runUnrecorded(
                "admin add-learner g" + i + " " + guest.host.address() + " --group solo");
        assertThat(added.exit()).as(added.out()).isZero();
      }
    }
    tour.assertRefused("add n3 " + tour.address(3) + " --group solo", "TOO_MANY");
    tour.sendControl(2, "close solo");
    tour.sendControl(1, "close solo");
    fullDisk();
  }

  private void fullDisk() {
    tour.bootstrap("full", 1);
    tour.note("the disk of group full is full");
    tour.sendControl(1, "on full full");
    tour.awaitStatus(
        "full",
        view -> {
          tour.sendControl(1, "write full " + "x".repeat(1_000) + " 20");
          return view.getTrouble().contains("no space");
        });
    tour.assertRefused("set --sessions 5 --group full", "DISK_FULL");
    tour.assertRefused("snapshot --group full", "DISK_FULL");
    tour.run("doctor --group full", 1, "0 B free", "is not serving");
    tour.sendControl(1, "close full");
    tour.bootstrap("broken", 1);
    tour.note("the state machine of group broken throws an exception");
    tour.sendControl(1, "write broken halt 1");
    tour.awaitStatus("broken", view -> view.getTrouble().contains("halted"));
    tour.assertRefused("snapshot --group broken", "CLOSED");
    tour.assertRefused("set --sessions 5 --group broken", "NOT_SERVED");
    tour.sendControl(1, "close broken");
  }
}
