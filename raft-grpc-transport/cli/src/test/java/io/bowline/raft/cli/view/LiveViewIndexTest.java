package io.bowline.raft.cli.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.HostView;
import io.bowline.raft.grpc.proto.MemberView;
import io.bowline.raft.grpc.proto.ReplicationView;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openqa.selenium.By;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;

/// Tests the live view with an imported index, which a JavaScript number would round.
@Tag("slow")
class LiveViewIndexTest {
  private static final File BROWSER = new File("/usr/bin/chromium");
  private static final File DRIVER = new File("/usr/bin/chromedriver");
  private static final long INDEX = (1L << 61) + 1;

  private final AtomicLong seconds = new AtomicLong();

  @Test
  void pageShowsIndexesAndTheCommitRateExactly() throws IOException {
    assumeTrue(BROWSER.exists() && DRIVER.exists(), "needs Debian's chromium and chromium-driver");
    ChromeDriver browser =
        new ChromeDriver(
            new ChromeDriverService.Builder().usingDriverExecutable(DRIVER).build(),
            new ChromeOptions()
                .setBinary(BROWSER)
                .addArguments("--headless=new", "--no-sandbox", "--disable-dev-shm-usage"));
    try (ServerSocket node = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        GrpcAdmin admin = GrpcAdmin.plaintext();
        LiveView view = new LiveView(admin, "", () -> survey(node.getLocalPort()), 0)) {
      browser.get(view.uri().toString());

      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThat(browser.findElement(By.tagName("body")).getText())
                  .contains("2,305,843,009,213,693,953", "2,305,843,009,213,693,954")
                  .contains("7 entries/s"));
    } finally {
      browser.quit();
    }
  }

  /// Returns a leader that commits seven entries in each second of its own clock.
  private Survey survey(int port) {
    long now = seconds.incrementAndGet();
    var member =
        MemberView.newBuilder().setId("n1").setReplication(ReplicationView.getDefaultInstance());
    var group =
        GroupView.newBuilder()
            .setGroup("g")
            .setRole("LEADER")
            .addMembers(member)
            .setSnapshotIndex(INDEX)
            .setApplied(INDEX + 1)
            .setCommitIndex(INDEX + 7 * now);
    var host = HostView.newBuilder().setNode("n1").setClockMillis(1_000 * now).addGroups(group);
    return new Survey(List.of(new Survey.Answer("127.0.0.1:" + port, host.build(), "", 0)));
  }
}
