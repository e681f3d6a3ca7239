package io.bowline.raft.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Clones the last commit, runs the documented install command, and builds a separate project
 * against the installed artifacts. Uses a temporary Maven repository, so it neither sees nor
 * replaces a Bowline that the developer has installed.
 */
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

    consumer = Files.move(clone.resolve("raft-examples/consumer"), work.resolve("my service"));
    commands.runOrFail(consumer, List.of(BuildCommands.maven(), "-B", "package", useRepository));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "raft-core",
        "raft-grpc-transport",
        "raft-testkit",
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
    Path jar =
        work.resolve("clone/raft-grpc-transport/cli/target/bowline-cli-" + VERSION + "-all.jar");
    try (ZipFile zip = new ZipFile(jar.toFile());
        InputStream in = zip.getInputStream(zip.getEntry("META-INF/THIRD-PARTY-LICENSES.txt"))) {
      String licenses = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      assertThat(zip.stream().map(ZipEntry::getName))
          .filteredOn(name -> name.endsWith(".class") && !name.matches("(io/bowline|META-INF)/.*"))
          .map(name -> name.replaceFirst("/[^/]*$", "").replaceFirst("^([^/]+/[^/]+)/.*", "$1"))
          .allMatch(prefix -> licenses.contains("\n" + prefix.replace('/', '.')));
    }
  }

  /** Links the entries of a directory into another, so that downloads are not repeated. */
  private static void linkAllExcept(String excluded, Path from, Path to) throws IOException {
    Files.createDirectories(to);
    try (Stream<Path> entries = Files.list(from)) {
      for (Path entry : entries.filter(path -> !path.endsWith(excluded)).toList()) {
        Files.createSymbolicLink(to.resolve(entry.getFileName()), entry.toAbsolutePath());
      }
    }
  }
}
