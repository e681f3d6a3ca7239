package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Triggers every admin refusal. Scenarios that inject faults use separate groups on the same hosts,
 * so the write load is not interrupted.
 */
final class TourRefusals {
  private final Tour tour;

  TourRefusals(Tour tour) {
    this.tour = tour;
  }

  void mistakes() {
    tour.section("Mistakes", "None of these commands changes the group.");
    tour.refused("remove n3 --only --nodes " + tour.address(2), "NOT_LEADER");
    tour.refused("remove n9", "UNKNOWN_MEMBER");
    tour.refused("remove-learner n2", "WRONG_ROLE");
    tour.refused("replace n2 n2 " + tour.address(2), "SAME_DIRECTORY");
    tour.refused("add n2 127.0.0.1:1", "ID_TAKEN");
    tour.refused("add n9 " + tour.address(2), "ADDRESS_TAKEN");
    tour.refused("move n2 " + tour.address(2), "UNCHANGED");
    tour.refused("set --sessions 0", "INVALID");
    tour.refused("raise-application-level 3", "TOO_OLD");
    tour.refused("demote n2 --at 1", "CONFLICT");
    tour.refused("remove n2 --group odrers", "NOT_SERVED");
    tour.refused("add n9 127.0.0.1:1 --within 2", "NOT_REACHED");
    tour.note("in another terminal, add n9 waits");
    CompletableFuture<Output> waits = tour.beside("admin add n9 127.0.0.1:1");
    await()
        .until(() -> waits.isDone() || tour.quietly("admin remove n9").out().contains("RUNNING"));
    tour.refused("demote n2", "RUNNING");
    tour.done("cancel");
    tour.refused("add n9 127.0.0.1:1", waits.join(), "CANCELLED");
    tour.refused("transfer n3 --only --nodes " + tour.address(2), "NOT_LEADER");
    tour.refused("transfer n1", "SELF");
    tour.refused("transfer n9", "UNKNOWN_MEMBER");
    tour.refused("backup " + tour.directory + "/orders.backup", "SINK_FAILED");
    tour.refused("backup " + tour.directory + "/nowhere/orders.backup", "SINK_FAILED");
  }

  void strangers() throws IOException {
    tour.section("Unauthorized callers", "Every command needs an admin certificate.");
    Path certificates = tour.authority.directory();
    tour.run("admin status --tls " + certificates + "/client/shop", 4, "/admin/NAME");
    tour.authority.issue("expired", "shop/admin/ann", -1);
    tour.run("admin status --tls " + certificates + "/expired", 4, "has expired");
    tour.run("admin status --plaintext", 4, "NO_ANSWER");
    tour.run("admin status --nodes 127.0.0.1:1", 4, "connection refused");
    tour.refused("remove n2 --tls " + certificates + "/node/n1", "NOT_ALLOWED");
  }

  void silentMembers() {
    tour.section(
        "Members that do not answer",
        "Group `side` has three voters, and some of its messages are dropped.");
    tour.found("side", 3);
    tour.note("all messages from n3 are dropped");
    tour.tell(3, "on side mute");
    tour.until("side", view -> view.getMayFail() == 0);
    tour.refused("remove n2 --group side", "NO_QUORUM");
    tour.refused("transfer n3 --group side", "NOT_REACHED");
    tour.run(
        "doctor --group side", 1, "n3 of group side is not responding", "one more of its 3 voters");
    tour.tell(3, "off side mute");
    tour.settle("side");
    tour.note("TimeoutNow is delivered to the wrong member");
    tour.tell(1, "on side wrong-successor");
    tour.quietly("admin describe n3 0 a --group side");
    tour.refused("transfer n2 --group side", "OVERTAKEN");
    tour.tell(1, "off side wrong-successor");
    tour.settle("side");
    lostEntries();
    tour.tellAll("close side");
  }

  private void lostEntries() {
    tour.note("no entries arrive");
    tour.until(
        "side",
        view ->
            view.getMembersList().stream()
                .allMatch(member -> member.getReplication().getLagEntries() == 0));
    tour.tellAll("on side no-entries");
    tour.done("transfer n2 --group side");
    tour.refused("demote n3 --group side --within 1", "NOT_READY");
    String transfer = "transfer n3 --group side --only --nodes " + tour.address(2);
    List<Output> both =
        Stream.of(tour.beside("admin " + transfer), tour.beside("admin " + transfer))
            .map(CompletableFuture::join)
            .sorted(Comparator.comparing(one -> one.out().contains("RUNNING")))
            .toList();
    tour.refused(transfer, both.get(0), "NOT_CAUGHT_UP");
    tour.note("and meanwhile, in another terminal");
    tour.refused(transfer, both.get(1), "RUNNING");
    tour.tellAll("off side no-entries");
    tour.settle("side");
    tour.tellAll("on side no-entries");
    tour.run("admin demote n3 --group side --within 1", 3, "unknown");
    tour.tellAll("off side no-entries");
  }

  void snapshots() {
    tour.section(
        "Snapshots that fail",
        "Group `solo` has one voter, `plain` does not support snapshots, and `new` "
            + "is still bootstrapping.");
    String backup = "backup " + tour.directory + "/other.backup --group ";
    tour.found("solo", 1);
    tour.found("plain", 1);
    tour.tell(1, "found new n1=" + tour.address(1) + " n2=" + tour.address(2));
    tour.refused("snapshot --group plain", "NOT_SUPPORTED");
    tour.refused(backup + "plain", "NO_SNAPSHOT");
    tour.refused("snapshot --group new", "NOTHING_APPLIED");
    tour.refused("transfer --group new", "NOT_SERVED");
    fault(
        "snapshot-throws",
        "writing the snapshot throws an exception",
        () -> tour.refused("snapshot --group solo", "FAILED"));
    fault("unreadable", "disk reads fail", () -> tour.refused(backup + "solo", "UNREADABLE"));
    tour.tell(1, "write solo word 1");
    fault(
        "snapshot-stalls",
        "writing the snapshot stalls",
        () -> {
          tour.refused(backup + "solo --within 2", "TIMED_OUT");
          tour.refused("snapshot --group solo", "IN_PROGRESS");
        });
    assertThat(tour.directory.toFile().list()).noneMatch(name -> name.startsWith("other.backup"));
    tour.until("solo", view -> view.getSnapshotWorkCount() == 0);
    tour.tell(1, "close new");
    tour.tell(1, "close plain");
  }

  private void fault(String name, String note, Runnable during) {
    tour.note(note);
    tour.tell(1, "on solo " + name);
    during.run();
    tour.tell(1, "off solo " + name);
  }

  void limits() throws Exception {
    tour.section("Limits", "These commands also use group `solo`.");
    tour.refused("remove n1 --group solo", "LAST_VOTER");
    tour.refused("transfer --group solo", "NOT_A_VOTER");
    tour.tell(2, "join solo");
    fault(
        "no-entries",
        "no entries arrive",
        () ->
            tour.refused(
                "add n2 " + tour.address(2) + " --group solo --within 3", "NOT_CAUGHT_UP"));
    tour.note("62 more learners are added");
    for (int i = 0; i < 62; i++) {
      try (TourHost guest = tour.guest("g" + i, "solo")) {
        Output added =
            tour.quietly("admin add-learner g" + i + " " + guest.host.address() + " --group solo");
        assertThat(added.exit()).as(added.out()).isZero();
      }
    }
    tour.refused("add n3 " + tour.address(3) + " --group solo", "TOO_MANY");
    tour.tell(2, "close solo");
    tour.tell(1, "close solo");
    fullDisk();
  }

  private void fullDisk() {
    tour.found("full", 1);
    tour.note("the disk of group full is full");
    tour.tell(1, "on full full");
    tour.until(
        "full",
        view -> {
          tour.tell(1, "write full " + "x".repeat(1_000) + " 20");
          return view.getTrouble().contains("no space");
        });
    tour.refused("set --sessions 5 --group full", "DISK_FULL");
    tour.refused("snapshot --group full", "DISK_FULL");
    tour.run("doctor --group full", 1, "0 B free", "is not serving");
    tour.tell(1, "close full");
    tour.found("broken", 1);
    tour.note("the state machine of group broken throws an exception");
    tour.tell(1, "write broken halt 1");
    tour.until("broken", view -> view.getTrouble().contains("halted"));
    tour.refused("snapshot --group broken", "CLOSED");
    tour.refused("set --sessions 5 --group broken", "NOT_SERVED");
    tour.tell(1, "close broken");
  }
}
