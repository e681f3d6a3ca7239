package io.bowline.raft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.storage.StorageOptions;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class RaftSettingsTest {
  private static final String BOM = "\uFEFF";
  private static final String SAMPLE =
      """
      bowline.election-timeout=5s
      # Zürich
      bowline.pre-vote=false
      bowline.snapshot.every-log-bytes=64MiB
      """;

  @TempDir Path directory;

  private static RaftSettings parse(String... lines) throws IOException {
    Properties properties = new Properties();
    properties.load(new ByteArrayInputStream(String.join("\n", lines).getBytes(UTF_8)));
    return RaftSettings.from(properties);
  }

  private RaftSettings load(String text, Charset charset) throws IOException {
    return RaftSettings.load(
        Files.writeString(directory.resolve("raft.properties"), text, charset));
  }

  @Test
  void missingBlankAndCommentedOutKeysKeepTheDefaults() throws IOException {
    RaftSettings settings =
        parse(BOM + "#bowline.pre-vote=false", "bowline.timeout=", "bowline.rebuild-wait=5s");

    assertThat(settings.config()).isEqualTo(RaftConfig.defaults());
    assertThat(settings.snapshots()).isEqualTo(SnapshotConfig.defaults());
    assertThat(settings.storageOptions()).isEqualTo(StorageOptions.defaults());
    assertThat(settings.applyTo(RaftHost.builder()))
        .usingRecursiveComparison()
        .isEqualTo(RaftHost.builder());
  }

  @Test
  void everyRecordComponentIsSetByItsProperty() throws Exception {
    assertComponentsAreSettable("bowline.", RaftSettings::config);
    assertComponentsAreSettable("bowline.snapshot.", RaftSettings::snapshots);
    assertComponentsAreSettable("bowline.storage.", RaftSettings::storageOptions);
  }

  private static void assertComponentsAreSettable(
      String prefix, Function<RaftSettings, Record> section) throws Exception {
    Record defaults = section.apply(parse());
    for (RecordComponent component : defaults.getClass().getRecordComponents()) {
      Object value =
          component.getName().equals("blockAlignment")
              ? 512
              : otherValidValue(component.getAccessor().invoke(defaults));
      String line = prefix + component.getName() + "=" + value;

      assertThat(component.getAccessor().invoke(section.apply(parse(line))))
          .as("RaftSettings must read %s", line)
          .hasToString(value.toString());
    }
  }

  private static Object otherValidValue(Object value) {
    if (value instanceof Number number) {
      return Math.max(1, number.longValue() * 8);
    }
    if (value instanceof Duration duration) {
      return duration.plusMillis(1);
    }
    return value instanceof Boolean flag ? !flag : SnapshotCompression.deflate(3);
  }

  @Test
  void everyScalarHostOptionHasAProperty() {
    List<String> options =
        Stream.of(RaftHost.Builder.class.getMethods())
            .filter(RaftSettingsTest::isScalarOption)
            .map(method -> "bowline" + method.getName().toLowerCase(Locale.ROOT))
            .toList();

    assertThat(options).contains("bowlinescrubpause");
    assertThat(RaftSettings.keys()).map(key -> key.replaceAll("[.-]", "")).containsAll(options);
  }

  private static boolean isScalarOption(Method method) {
    return method.getReturnType() == RaftHost.Builder.class
        && !method.isAnnotationPresent(Deprecated.class)
        && Stream.of(method.getParameterTypes())
            .allMatch(type -> type.isPrimitive() || type.isEnum() || type == Duration.class);
  }

  @Test
  void everyKeyIsDocumented() throws IOException {
    assertThat(Files.readString(Path.of("../../docs/operations/configuration.md")))
        .contains(RaftSettings.keys());
  }

  @Test
  void hostPropertiesReachTheBuilder() throws IOException {
    RaftSettings settings =
        parse(
            "bowline.max-message-bytes=1MiB",
            "bowline.cache-bytes=2MiB",
            "bowline.quiesce-after=3s",
            "bowline.scrub.bytes-per-second=0",
            "bowline.scrub.pause=1h",
            "bowline.balance-leaders=on",
            "bowline.persistent-database-volume=true",
            "bowline.rebuild-from-peers=true",
            "bowline.rebuild-wait=5m");

    assertThat(settings.applyTo(RaftHost.builder()))
        .usingRecursiveComparison()
        .isEqualTo(
            RaftHost.builder()
                .maxMessageBytes(1 << 20)
                .cacheBytes(2 << 20)
                .quiesceAfter(Duration.ofSeconds(3))
                .scrubBytesPerSecond(0)
                .scrubPause(Duration.ofHours(1))
                .balanceLeaders()
                .persistentDatabaseVolume(true)
                .rebuildFromPeers(Duration.ofMinutes(5)));
    assertThat(parse("bowline.rebuild-from-peers=true").applyTo(RaftHost.builder()))
        .usingRecursiveComparison()
        .isEqualTo(RaftHost.builder().rebuildFromPeers());
  }

  static Stream<String> spellings() {
    return Stream.of(
        SAMPLE,
        BOM + SAMPLE,
        SAMPLE.strip(),
        SAMPLE.indent(2),
        SAMPLE.toUpperCase(Locale.ROOT),
        SAMPLE.replace("\n", "\r\n"),
        SAMPLE.replace("\n", "\r"),
        SAMPLE.replace("\n", " \t\n\n"),
        SAMPLE.replace("\n", "  # tuned\n"),
        SAMPLE.replace("=", " : "),
        SAMPLE.replace("-", "_"),
        SAMPLE.replaceAll("=(.*)", "=\"$1\""),
        SAMPLE.replace("5s", "PT5S").replace("MiB", " MB"));
  }

  @ParameterizedTest
  @MethodSource("spellings")
  void spellingDoesNotChangeTheResult(String text) throws IOException {
    assertMatchesSample(load(text, UTF_8));
    assertMatchesSample(parse(text));
  }

  @Test
  void commentMayBeInAnyEncoding() throws IOException {
    String comments = "# für\n  ! für\n#\0\n" + SAMPLE.replace("\n", " # später\n");

    assertMatchesSample(load(comments, ISO_8859_1));
  }

  @Test
  void commentThatEndsWithTheByteOfABackslashHidesNoSetting() throws IOException {
    String text = SAMPLE.replace("ü", "u");

    assertMatchesSample(load(text.replace("\n", " # 表\n"), Charset.forName("Shift_JIS")));
    assertMatchesSample(load(text.replace("\n", " # C:\\users\\\n"), UTF_8));
  }

  static Stream<Arguments> otherEncodings() {
    return Stream.of(
        Arguments.of(BOM + SAMPLE, UTF_16LE),
        Arguments.of(BOM + SAMPLE, UTF_16BE),
        Arguments.of("# settings\n" + SAMPLE, UTF_16LE),
        Arguments.of(SAMPLE.replace("5s", "5\u00A0s"), ISO_8859_1),
        Arguments.of(SAMPLE.replace("pre-vote", "pré-vote"), ISO_8859_1));
  }

  @ParameterizedTest
  @MethodSource("otherEncodings")
  void otherEncodingIsRefusedWithTheFileAndTheRemedy(String text, Charset charset) {
    assertThatThrownBy(() -> load(text, charset))
        .hasMessageContainingAll(directory.toString(), "save it as UTF-8");
  }

  private static void assertMatchesSample(RaftSettings settings) {
    assertThat(settings.config())
        .isEqualTo(
            RaftConfig.builder().electionTimeout(Duration.ofSeconds(5)).preVote(false).build());
    assertThat(settings.snapshots().everyLogBytes()).isEqualTo(64 << 20);
    assertThat(settings.warnings()).isEmpty();
  }

  @Test
  void fileInAnotherFormatIsRefused() {
    assertThatThrownBy(() -> load(SAMPLE, UTF_16LE)).hasMessageContaining("save it as UTF-8");
    assertThatThrownBy(() -> load("bowline:\n  timeout: 5s", UTF_8))
        .hasMessageContaining("write full keys");
    assertThatThrownBy(() -> load("home=C:\\users", UTF_8)).hasMessageContaining("backslashes");
    assertThatThrownBy(() -> load("#".repeat(2 << 20), UTF_8)).hasMessageContaining("1 MiB");
  }

  @Test
  void readsInheritedAndNonStringValues() {
    Properties inherited = new Properties();
    inherited.setProperty("bowline.pre-vote", "false");
    Properties properties = new Properties(inherited);
    properties.put("bowline.election-timeout", Duration.ofSeconds(5));
    properties.put("bowline.snapshot.every-log-bytes", 64 << 20);

    assertMatchesSample(RaftSettings.from(properties));
  }

  @Test
  void reportsAllProblemsTogether() {
    assertThatThrownBy(() ->
            parse(
                "bowline.scrub.pause=10",
                "bowline.pre-vote=ture",
                "bowline.max-command-bytes=4GiB",
                "bowline.snapshot.compression=zip",
                "bowline.storage.block-alignment=100",
                "bowline.cache-bytes=1",
                "bowline.cacheBytes=2"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll(
            "bowline.scrub.pause: '10' is not a valid duration",
            "bowline.pre-vote: 'ture'",
            "'4GiB' is too large",
            "use none, deflate",
            "blockAlignment=100",
            "the same setting with different values");
  }

  @Test
  void unknownKeyIsRefusedWithASuggestionAndWithoutItsValue() {
    assertThatThrownBy(() -> parse("bowline.electon-timeout=secret", "server.port=80"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("bowline.electon-timeout: did you mean bowline.election-timeout?")
        .hasMessageNotContainingAny("secret", "server.port");
  }

  @Test
  void jvmPropertyOfBowlineIsAcceptedOnlyIfTheJvmHasIt() {
    String property = "bowline.pictures";
    assertThatThrownBy(() -> parse(property + "=target")).hasMessageContaining(property);

    System.setProperty(property, "target");
    try {
      assertThatCode(() -> parse(property + "=target")).doesNotThrowAnyException();
    } finally {
      System.clearProperty(property);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {", \\\n# n4=d:1, \\\n", ",\\\n#n4=d:1,\\\n", ", \\ \n", ",\n", ", # third \\\n"})
  void listOfHostsThatIsCutShortIsRefused(String cut) {
    String text = "bowline.autopilot.hosts=n1=a:1, n2=b:1, n3=c:1" + cut + "  n5=e:1";

    assertThatThrownBy(() -> parse(text)).hasMessageContaining("ends with a comma");
    assertThatThrownBy(() -> load(text, UTF_8)).hasMessageContaining("ends with a comma");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\\\n  # n1=a:1, \\\n  n2=b:1, n3=c:1, n4=d:1",
        "\\\n#n1=a:1,\\\nn2=b:1,n3=c:1,n4=d:1",
        "n1=a:1, n2=b:1, n3=c:1 # rack 3, \\\n  n4=d:1, \\\n  n5=e:1",
        "n1=a:1, n2=b:1, n3=c:1 # rack 3, \\\r\n  n4 = [::1]:1"
      })
  void commentThatHidesLaterHostsIsRefused(String list) {
    String text = "bowline.autopilot.hosts=" + list;

    assertThatThrownBy(() -> parse(text)).hasMessageContaining("also hides the hosts after it");
    assertThatThrownBy(() -> load(text, UTF_8))
        .hasMessageContaining("also hides the hosts after it");
  }

  @ParameterizedTest
  @ValueSource(strings = {" # rack 3, row 1", " # n4=d:1", "\\n# n4=d:1 zone=d\\nn5=e:1"})
  void commentThatHidesNoOtherHostIsAccepted(String end) throws IOException {
    String text = "bowline.autopilot.hosts=n1=a:1, n2=b:1, n3=c:1" + end;

    assertThat(parse(text).config()).isEqualTo(load(text, UTF_8).config());
  }

  @Test
  void unknownEnvironmentVariableIsOnlyLogged() throws IOException {
    try (LogCapture log = new LogCapture()) {
      parse("BOWLINE_ELECTON_TIMEOUT=5s", "BOWLINE_NODES=a:1", "server.port=80");

      assertThat(log.lines("unknown property"))
          .containsExactly(
              "WARN ignoring unknown property BOWLINE_ELECTON_TIMEOUT: did you mean bowline.election-timeout?");
    }
  }
}
