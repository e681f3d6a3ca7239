package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.ExistingService.openHost;
import static io.bowline.raft.compatibility.ExistingService.secureTransport;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.RaftHost;
import io.bowline.raft.fixtures.NodeProcess;
import io.bowline.raft.fixtures.OpenSslCa;
import io.bowline.raft.fixtures.Ports;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Properties;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Clones the last commit, runs the documented install command, and builds a separate project
/// against the installed artifacts. Uses a temporary Maven repository, so it neither sees nor
/// replaces a Bowline that the developer has installed.
@Tag("slow")
class InstallTest {
  private static final String VERSION = "0.1.0-SNAPSHOT";

  @TempDir static Path work;
  private static BuildCommands commands;
  private static Path repository;
  private static Path consumer;

  @BeforeAll
  static void installAndBuildTheConsumer() throws Exception {
    commands = new BuildCommands(work.resolve("build.log"));
    assumeTrue(commands.hasCommit("HEAD"), "needs git and a clone of the project");
    repository = work.resolve("repository");
    Path downloaded =
        Path.of(
            System.getProperty(
                "maven.repo.local", System.getProperty("user.home") + "/.m2/repository"));
    linkAllExcept("io", downloaded, repository);
    linkAllExcept("bowline", downloaded.resolve("io"), repository.resolve("io"));
    String useRepository = "-Dmaven.repo.local=" + repository;

    Path clone = work.resolve("clone");
    String url = ReleasedBuild.PROJECT_ROOT.toUri().toString();
    commands.runOrFail(work, List.of("git", "clone", "-q", "--depth=1", url, clone.toString()));
    assertThat(clone.resolve("README.md")).content().contains("`mvn install -Ddist`");
    commands.runOrFail(clone, List.of(BuildCommands.maven(), "install", "-Ddist", useRepository));

    consumer =
        Files.move(
            clone.resolve("raft-testkit/compatibility-tests/consumer"), work.resolve("my service"));
    commands.runOrFail(consumer, List.of(BuildCommands.maven(), "-B", "package", useRepository));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "raft-protocol",
        "raft-support",
        "raft-storage",
        "raft-client",
        "raft-tools",
        "raft-core",
        "raft-codecs",
        "raft-telemetry",
        "raft-grpc-transport",
        "raft-grpc-transport-shaded",
        "raft-testkit",
        "raft-conformance",
        "raft-rocksdb",
        "raft-spring-boot-starter",
        "bowline-cli"
      })
  void installsEachProductWithLicenseSourcesAndJavadoc(String artifact) throws IOException {
    Path directory = repository.resolve(Path.of("io", "bowline", artifact, VERSION));
    for (String suffix : List.of(".pom", ".jar", "-sources.jar", "-javadoc.jar")) {
      assertThat(directory.resolve(artifact + "-" + VERSION + suffix)).isNotEmptyFile();
    }
    try (ZipFile jar = new ZipFile(directory.resolve(artifact + "-" + VERSION + ".jar").toFile())) {
      assertThat(jar.getEntry("META-INF/LICENSE")).isNotNull();
    }
  }

  @Test
  void consumerProjectRunsAThreeNodeCluster() {
    assertThat(consumer.resolve("target/surefire-reports/com.example.store.StoreServiceTest.txt"))
        .content()
        .contains("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0");
  }

  @Test
  void projectOfThePlainRaftPagePassesItsTest(@TempDir Path project) throws Exception {
    TutorialPage page = TutorialPage.read(PlainRaftPageTest.PAGE);
    assertThat(page.blocks("xml")).hasSize(1);
    Files.writeString(project.resolve("pom.xml"), page.blocks("xml").getFirst());
    for (int i = 0; i < PlainRaftPageTest.FILES.size(); i++) {
      Path file = project.resolve(PlainRaftPageTest.FILES.get(i));
      Files.createDirectories(file.getParent());
      Files.writeString(file, page.blocks("java").get(i));
    }

    for (String line : page.text().lines().filter(text -> text.startsWith("mvn ")).toList()) {
      runMaven(project, line);
    }

    assertThat(project.resolve("target/surefire-reports/CounterSimTest.txt"))
        .content()
        .contains("Tests run: 5, Failures: 0, Errors: 0, Skipped: 0");
    assertThat(project.resolve("target/dependency").toFile().list())
        .filteredOn(name -> name.startsWith("raft-"))
        .containsExactlyInAnyOrderElementsOf(coreJarsAnd("grpc-transport"));
  }

  /// Returns the names of the jars that raft-core brings, and of those of further modules.
  private static List<String> coreJarsAnd(String... others) {
    return Stream.concat(
            Stream.of("protocol", "support", "storage", "client", "core"), Stream.of(others))
        .map(module -> "raft-" + module + "-" + VERSION + ".jar")
        .toList();
  }

  @Test
  void readmeProgramSurvivesAFailoverOnPlainRaftWithoutAJvmWarning() throws Exception {
    String readme = TutorialPage.read("README.md").text();
    Matcher command = Pattern.compile("Run it with `(mvn .* -pl (\\S+) .*?)`").matcher(readme);
    assertThat(command.find()).isTrue();

    String reuseClasses = " -Dmaven.compiler.useIncrementalCompilation=false";
    runMaven(work.resolve("clone"), command.group(1) + reuseClasses);

    assertThat(commands.log()).content().contains("total 5\n").doesNotContain("WARNING: ");
    assertThat(runtimeJarsOf(command.group(2)))
        .filteredOn(jar -> jar.startsWith(repository.resolve("io/bowline")))
        .map(jar -> jar.getFileName().toString())
        .containsExactlyInAnyOrderElementsOf(coreJarsAnd("grpc-transport"));
  }

  /// Runs a command line of the manual that starts with `mvn`.
  private static void runMaven(Path directory, String line) throws Exception {
    List<String> command = new ArrayList<>(List.of(line.split(" ")));
    command.set(0, BuildCommands.maven());
    command.add("-Dmaven.repo.local=" + repository);
    commands.runOrFail(directory, command);
  }

  @Test
  void nodeServesAWriteOnTheModulePath() throws Exception {
    commands.runOrFail(
        consumer,
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "--module-path=target/lib",
            "--add-modules=io.bowline.raft.grpc",
            "--class-path=" + Path.of("target/test-classes").toAbsolutePath(),
            SingleWriteProgram.class.getName()));

    assertThat(commands.log()).content().contains("reply=hello from module io.bowline.raft.grpc");
  }

  @Test
  void launcherRunsFromAPathWithASpaceThroughASymbolicLink() throws Exception {
    Path tools = Files.createDirectory(work.resolve("my tools"));
    Path archive =
        work.resolve("clone/raft-grpc-transport/cli/target/bowline-cli-" + VERSION + "-bin.tar.gz");
    commands.runOrFail(tools, List.of("tar", "-xzf", archive.toString()));
    Path launcher = Path.of("my tools", "bowline-" + VERSION, "bin", "bowline");
    Path link = Files.createSymbolicLink(work.resolve("bowline"), launcher);

    commands.runOrFail(consumer, List.of(link.toString(), "--version"));

    assertThat(commands.log()).content().contains("bowline " + VERSION + " (preview ");
    commands.runOrFail(consumer, List.of(link.toString(), "version"));
    assertThat(tools.resolve("bowline-" + VERSION + "/THIRD-PARTY-LICENSES.txt")).isNotEmptyFile();
  }

  @Test
  void shadedJarListsTheLicenseOfEveryLibraryInIt() throws IOException {
    try (ZipFile zip = new ZipFile(cliJar().toFile());
        InputStream in = zip.getInputStream(zip.getEntry("META-INF/THIRD-PARTY-LICENSES.txt"))) {
      String licenses = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      assertThat(zip.stream().map(ZipEntry::getName))
          .filteredOn(name -> name.endsWith(".class") && !name.matches("(io/bowline|META-INF)/.*"))
          .map(name -> name.replaceFirst("/[^/]*$", "").replaceFirst("^([^/]+/[^/]+)/.*", "$1"))
          .allMatch(prefix -> licenses.contains("\n" + prefix.replace('/', '.')));
    }
  }

  @Test
  void shadedTransportHasNothingThatCanClash() throws IOException {
    try (ZipFile jar = new ZipFile(shadedTransport().toFile())) {
      assertThat(jar.stream().filter(entry -> !entry.isDirectory()).map(ZipEntry::getName))
          .contains(
              "META-INF/bowline/THIRD-PARTY-LICENSES.txt", "META-INF/bowline/netty-NOTICE.txt")
          .noneMatch(name -> name.contains("ProtobufCodec") || name.endsWith("module-info.class"))
          .filteredOn(name -> !name.matches("(META-INF/(\\w+/)?(lib)?)?(io.)?bowline[/._].*"))
          .containsExactlyInAnyOrder("META-INF/MANIFEST.MF", "META-INF/LICENSE");
    }
    assertThat(shadedTransport().getParent()).isDirectoryNotContaining("glob:**-all.jar");
  }

  /// Vulnerability scanners read these files, because they do not recognize relocated classes.
  @Test
  void shadedTransportNamesEachBundledLibraryAndItsVersion() throws Exception {
    List<String> bundled = new ArrayList<>();
    List<String> named = new ArrayList<>();
    try (ZipFile shaded = new ZipFile(shadedTransport().toFile())) {
      for (Path library : runtimeJarsOf("raft-grpc-transport/shaded")) {
        try (ZipFile jar = new ZipFile(library.toFile())) {
          if (jar.stream().anyMatch(entry -> hasRelocatedClass(shaded, entry.getName()))) {
            bundled.add(coordinatesOf(library));
            bundled.addAll(nettyModulesIn(jar));
          }
        }
      }
      for (ZipEntry entry : shaded.stream().toList()) {
        if (entry.getName().endsWith("/pom.properties")) {
          Properties pom = readProperties(shaded, entry);
          named.add(
              "%s:%s:%s".formatted(pom.get("groupId"), pom.get("artifactId"), pom.get("version")));
        }
      }
    }

    assertThat(bundled).anyMatch(library -> library.startsWith("io.netty:"));
    assertThat(named)
        .as("the libraries that pom.xml and src/libraries name in raft-grpc-transport/shaded")
        .containsExactlyInAnyOrderElementsOf(bundled);
  }

  @Test
  void serviceWithOldLibrariesRunsAMemberOnTheShadedTransport(@TempDir Path directory)
      throws Exception {
    assumeTrue(OpenSslCa.isAvailable(), "needs OpenSSL 3 or newer");
    String classPath = resolveExistingService(directory);
    OpenSslCa ca = new OpenSslCa(directory.resolve("ca"), ExistingService.CLUSTER);
    List<String> addresses = Ports.free(3).stream().map(port -> "127.0.0.1:" + port).toList();
    String members = "n1=%s,n2=%s,n3=%s".formatted(addresses.toArray());
    List<String> command = new ArrayList<>(MixedProcesses.java(classPath));
    command.addAll(List.of(ExistingService.class.getName(), ca.issue("node/n3").toString()));
    command.addAll(List.of(addresses.get(2), directory.toString(), members));
    Path log = directory.resolve("service.log");

    try (NodeProcess service = NodeProcess.start(command, log);
        RaftHost n1 = openHost("n1", secureTransport(ca.issue("node/n1"), addresses.get(0)));
        RaftHost n2 = openHost("n2", secureTransport(ca.issue("node/n2"), addresses.get(1)))) {
      ExistingService.bootstrap(n1, directory, members);
      ExistingService.bootstrap(n2, directory, members);
      UnaryOperator<String> ask =
          request ->
              service
                  .ask(request, MixedProcesses.TIMEOUT)
                  .orElseThrow(() -> new AssertionError(contentOf(log.toFile())));

      assertThat(ask.apply("write"))
          .isEqualTo(
              HexFormat.of()
                  .formatHex(ExistingService.CODEC.encode(ExistingService.fields("a", "b"))));
      assertThat(ask.apply("own health")).isEqualTo("SERVING");
      assertThat(ask.apply("host health")).isEqualTo("SERVING");
      assertThat(ask.apply("wire")).isEqualTo(ExistingService.wireBytes());
      assertThat(ask.apply("epoll")).isEqualTo(String.valueOf(OS.LINUX.isCurrentOs()));
      for (String logger :
          List.of(
              "io.grpc.internal.ServerImpl",
              "io.grpc.netty.shaded.io.grpc.netty.NettyServerHandler")) {
        assertThat(ask.apply(logger)).isEqualTo("unfiltered");
        assertThat(ask.apply("io.bowline.shaded." + logger)).isEqualTo("filtered");
      }
      CliRunner cli = new CliRunner(cliJar().toString(), directory);
      String target = " --nodes " + addresses.get(2) + " --tls " + ca.issue("admin/operator");
      cli.makeLeader("n3", target);
      assertThat(ask.apply("write")).isNotEmpty();
      assertThat(cli.repeatUntilSuccess("doctor" + target)).contains("findings: none");
    }
    assertThat(log).content().contains("role changed (role=LEADER, leader=n3)");
  }

  /// Returns the class path that Maven gives a service with old libraries.
  private static String resolveExistingService(Path directory) throws Exception {
    Files.copy(Path.of("src/test/resources/existing-service.xml"), directory.resolve("pom.xml"));
    commands.runOrFail(
        directory,
        List.of(
            BuildCommands.maven(),
            "-B",
            "dependency:copy-dependencies",
            "-Dmaven.repo.local=" + repository));
    Path libraries = directory.resolve("target/dependency");
    assertThat(libraries.toFile().list())
        .contains("grpc-api-1.53.0.jar", "protobuf-java-3.20.3.jar", "slf4j-api-1.7.36.jar")
        .filteredOn(name -> name.startsWith("raft-"))
        .containsExactlyInAnyOrderElementsOf(coreJarsAnd("grpc-transport-shaded", "codecs"));
    return Path.of("target/test-classes").toAbsolutePath() + File.pathSeparator + libraries + "/*";
  }

  /// Returns the jars on the runtime class path of a module of the clone.
  private static List<Path> runtimeJarsOf(String module) throws Exception {
    Path classPath = work.resolve("class-path.txt");
    commands.runOrFail(
        work.resolve("clone").resolve(module),
        List.of(
            BuildCommands.maven(),
            "-B",
            "--non-recursive",
            "dependency:build-classpath",
            "-DincludeScope=runtime",
            "-Dmdep.outputFile=" + classPath,
            "-Dmaven.repo.local=" + repository));
    return Stream.of(Files.readString(classPath).split(File.pathSeparator)).map(Path::of).toList();
  }

  private static boolean hasRelocatedClass(ZipFile shaded, String name) {
    return name.endsWith(".class") && shaded.getEntry("io/bowline/shaded/" + name) != null;
  }

  /// Derives `GROUP:ARTIFACT:VERSION` from a jar's place in the repository.
  private static String coordinatesOf(Path jar) {
    Path version = repository.relativize(jar).getParent();
    Path artifact = version.getParent();
    String group = artifact.getParent().toString().replace(File.separatorChar, '.');
    return group + ":" + artifact.getFileName() + ":" + version.getFileName();
  }

  /// No POM names the Netty inside grpc-netty-shaded. Its modules all have the same version.
  private static List<String> nettyModulesIn(ZipFile jar) throws IOException {
    ZipEntry versions = jar.getEntry("META-INF/io.grpc.netty.shaded.io.netty.versions.properties");
    if (versions == null) {
      return List.of();
    }
    String version = readProperties(jar, versions).getProperty("netty-common.version");
    return Stream.of("netty-common", "netty-handler", "netty-codec-http2")
        .map(module -> "io.netty:" + module + ":" + version)
        .toList();
  }

  private static Properties readProperties(ZipFile jar, ZipEntry entry) throws IOException {
    Properties properties = new Properties();
    try (InputStream in = jar.getInputStream(entry)) {
      properties.load(in);
    }
    return properties;
  }

  private static Path shadedTransport() {
    String artifact = "raft-grpc-transport-shaded";
    return repository.resolve(
        Path.of("io", "bowline", artifact, VERSION, artifact + "-" + VERSION + ".jar"));
  }

  private static Path cliJar() {
    return work.resolve("clone/raft-grpc-transport/cli/target/bowline-cli-" + VERSION + "-all.jar");
  }

  /// Links the entries of a directory into another, so that downloads are not repeated.
  private static void linkAllExcept(String excluded, Path from, Path to) throws IOException {
    Files.createDirectories(to);
    try (Stream<Path> entries = Files.list(from)) {
      for (Path entry : entries.filter(path -> !path.endsWith(excluded)).toList()) {
        Files.createSymbolicLink(to.resolve(entry.getFileName()), entry.toAbsolutePath());
      }
    }
  }
}
