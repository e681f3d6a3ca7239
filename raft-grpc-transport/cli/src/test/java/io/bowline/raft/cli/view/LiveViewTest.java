package io.bowline.raft.cli.view;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.RaftHost;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.TransferOutcome;
import java.io.File;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;

/// Tests the live view against a cluster under load. The browser test needs Debian's chromium and
/// chromium-driver, and writes screenshots to `target`. Use `-Dview.seconds=56` to fill the charts
/// for the manual's screenshot.
class LiveViewTest {
  private static final File BROWSER = new File("/usr/bin/chromium");
  private static final File DRIVER = new File("/usr/bin/chromedriver");

  @TempDir Path directory;
  private final GrpcAdmin admin = GrpcAdmin.plaintext();
  private ClusterUnderLoad cluster;
  private LiveView view;

  @SuppressWarnings("NullAway.Init") // set only by the browser test
  private ChromeDriver browser;

  @BeforeEach
  void start() throws Exception {
    cluster = new ClusterUnderLoad(directory);
    List<String> two = cluster.hosts.stream().limit(2).map(RaftHost::address).toList();
    view = new LiveView(admin, "", () -> Survey.of(admin, two, "", Duration.ofSeconds(5)), 0);
  }

  @AfterEach
  void stop() {
    view.close();
    admin.close();
    cluster.close();
  }

  private String status(String request, String host) throws IOException {
    try (Socket socket = new Socket(view.uri().getHost(), view.uri().getPort())) {
      socket
          .getOutputStream()
          .write((request + " HTTP/1.1\r\nHost: " + host + "\r\n\r\n").getBytes(UTF_8));
      return new String(socket.getInputStream().readNBytes(12), UTF_8).substring(9);
    }
  }

  @Test
  void rejectsNonGetRequestsUnknownPathsAndNonLoopbackHostHeaders() throws IOException {
    assertThat(status("GET /state.json", "localhost:1")).isEqualTo("200");
    assertThat(status("POST /state.json", "localhost")).isEqualTo("405");
    assertThat(status("GET /LiveView.class", "localhost")).isEqualTo("404");
    assertThat(status("GET /state.json", "localhost.example.com")).isEqualTo("403");
  }

  @Test
  @Tag("slow")
  void pageShowsLeaderChangeAndNodeFailure() throws IOException {
    assumeTrue(BROWSER.exists() && DRIVER.exists(), "needs Debian's chromium and chromium-driver");
    ChromeOptions options =
        new ChromeOptions()
            .setBinary(BROWSER)
            .addArguments(
                "--headless=new", "--no-sandbox", "--disable-dev-shm-usage", "--hide-scrollbars");
    browser =
        new ChromeDriver(
            new ChromeDriverService.Builder().usingDriverExecutable(DRIVER).build(), options);
    try {
      emulateScreen(1280, 760, "light");
      browser.get(view.uri().toString());
      checkLiveUpdates();
      checkEvents();
      screenshotAndCheckLayout("desktop-light", 1280, 830, "light");
      screenshotAndCheckLayout("phone-light", 390, 1500, "light");
      checkKeyboardNavigation();
      cluster.hosts.get(2).close();
      awaitText("#summary", "2 of 3 nodes answer, 0 of 6 groups");
      awaitText("#health", "n3 in trouble");
      awaitText("#failures", "n3 at 127.0.0.1:");
      awaitText("#facts", "May fail\n0");
      screenshotAndCheckLayout("desktop-dark", 1280, 830, "dark");
      screenshotAndCheckLayout("phone-dark", 390, 1500, "dark");
      assertThat(browser.manage().logs().get("browser").getAll()).as("JavaScript errors").isEmpty();
      view.close();
      awaitText("#summary", "this is its last picture");
    } finally {
      browser.quit();
    }
  }

  private String text(String selector) {
    return String.valueOf(
        browser.executeScript(
            "return document.querySelector(arguments[0])?.innerText ?? ''", selector));
  }

  private void awaitText(String selector, String expected) {
    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() -> assertThat(text(selector)).contains(expected));
  }

  private void checkLiveUpdates() {
    awaitText("#summary", "3 of 3 nodes answer, 6 of 6 groups are healthy");
    awaitText("#charts", " ms");
    assertThat(text("#groups")).containsSubsequence(ClusterUnderLoad.GROUPS);
    assertThat(text("#charts")).containsPattern("[1-9][\\d,.]* entries/s");
    String applied = text("#members td:nth-child(5)");
    await().until(() -> !text("#members td:nth-child(5)").equals(applied));
  }

  /// Waits until the first chart shows this many points. It gains one each second.
  private void awaitChartPoints(long count) {
    String points =
        "return document.querySelector('#charts path').getAttribute('d').split('h0').length - 1";
    await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> (Long) browser.executeScript(points) >= count);
  }

  private void checkEvents() {
    long seconds = Long.getLong("view.seconds", 0);
    awaitChartPoints(seconds / 2);
    cluster.leader().snapshot().join();
    awaitText("#events", "snapshot: taken at index");
    TransferOutcome moved =
        await()
            .until(
                () -> cluster.leader().admin().transfer().join(),
                TransferOutcome.Done.class::isInstance);
    awaitText("#members .leader", ((TransferOutcome.Done) moved).leader().value());
    awaitText("#events", "starting leadership transfer");
    cluster.leader().admin().describe(NodeId.of("n1"), 0, List.of("zone a")).join();
    awaitText("#events", "membership: index");
    awaitChartPoints(seconds);
  }

  private void checkKeyboardNavigation() {
    new Actions(browser)
        .sendKeys(Keys.TAB, Keys.TAB, "orders", Keys.TAB, Keys.ARROW_DOWN)
        .perform();
    awaitText("#group", "orders-2");
    assertThat(text("#groups")).doesNotContain("carts");
    browser.executeScript("document.querySelector('figure').id = 'old'");
    await().until(() -> text("#old").isEmpty());
    assertThat(text(":focus-visible")).as("focus survives a refresh").startsWith("orders-2");
    browser.findElement(By.id("filter")).sendKeys(Keys.ESCAPE);
    new Actions(browser).sendKeys(Keys.TAB, Keys.ARROW_UP, Keys.ARROW_UP, Keys.ARROW_UP).perform();
    awaitText("#group", "accounts");
    browser.findElement(By.id("pause")).sendKeys(Keys.SPACE);
    awaitText("#pause", "Go on");
    browser.findElement(By.id("pause")).sendKeys(Keys.ENTER);
  }

  private void emulateScreen(int width, int height, String scheme) {
    browser.executeCdpCommand(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
    browser.executeCdpCommand(
        "Emulation.setEmulatedMedia",
        Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
  }

  private void screenshotAndCheckLayout(String name, int width, int height, String scheme)
      throws IOException {
    emulateScreen(width, height, scheme);
    Files.write(
        Files.createDirectories(Path.of("target")).resolve("live-view-" + name + ".png"),
        browser.getScreenshotAs(OutputType.BYTES));
    assertThat(browser.executeScript("return document.documentElement.scrollWidth"))
        .as("no horizontal overflow")
        .isEqualTo((long) width);
    assertThat(browser.executeScript("return getComputedStyle(document.body).backgroundColor"))
        .isEqualTo(scheme.equals("dark") ? "rgb(18, 21, 26)" : "rgb(245, 246, 248)");
  }
}
