package io.bowline.raft.compatibility;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Compiles a release from git history into {@code target}. The result is never installed, because
 * it has the same Maven version as the current build. All tests share it until {@code mvn clean}.
 */
final class ReleasedBuild {
  static final Path PROJECT_ROOT = Path.of("../..").toAbsolutePath().normalize();

  /** The only release that the slow tier builds. Tests of older ones are in the long tier. */
  static final String LATEST = "d79d6d01";

  /** The libraries that users depend on. A release need not have all of them. */
  private static final List<String> MODULES =
      List.of(
          "raft-core",
          "raft-core/rocksdb",
          "raft-grpc-transport",
          "raft-grpc-transport/spring-boot-starter");

  private static final String CLI_MODULE = "raft-grpc-transport/cli";

  /** The releases whose CLI the tests run. They are the ones that have an archiver. */
  private static final List<String> WITH_CLI =
      List.of(
          LATEST,
          "88447292",
          "9c87c000",
          "3b50ae62",
          "712cc152",
          "4eb4bbc8",
          "848ca5ec",
          "8074054a",
          "bf041975");

  private final String commit;
  private final Path directory;
  private final BuildCommands commands;

  ReleasedBuild(String commit) {
    this.commit = commit;
    this.directory = Path.of("target", "release-" + commit).toAbsolutePath();
    this.commands = new BuildCommands(directory.resolve("build.log"));
  }

  boolean contains(Path file) {
    return file.startsWith(directory);
  }

  /**
   * Returns the test class path with the release's libraries in place of all current Bowline code.
   * From preview 6 on, it also has the CLI. Skips the calling test if the release's commit is not
   * in the local git history.
   */
  String classPath() throws IOException, InterruptedException {
    buildOnce();
    Stream<Path> own =
        Stream.concat(
            modules().stream().map(module -> directory.resolve(module).resolve("target/classes")),
            Stream.of(Path.of("target/test-classes").toAbsolutePath()));
    Stream<Path> thirdParty =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .map(Path::of)
            .filter(entry -> entry.getFileName().toString().matches("(?!raft-|bowline-).*\\.jar"));
    return Stream.concat(own, thirdParty).map(Path::toString).collect(joining(File.pathSeparator));
  }

  private List<String> modules() {
    Stream<String> cli = WITH_CLI.contains(commit) ? Stream.of(CLI_MODULE) : Stream.empty();
    return Stream.concat(MODULES.stream(), cli)
        .filter(module -> Files.exists(directory.resolve(module).resolve("pom.xml")))
        .toList();
  }

  private void buildOnce() throws IOException, InterruptedException {
    // Tests in two JVMs may need the same release at once. Closing the channel releases the lock.
    Path lock = Files.createDirectories(directory).resolve("build.lock");
    try (FileChannel channel = FileChannel.open(lock, CREATE, WRITE)) {
      channel.lock();
      Path completed = directory.resolve("compiled");
      if (!Files.exists(completed)) {
        assumeTrue(
            commands.hasCommit(commit), "needs git and a clone that contains commit " + commit);
        extract();
        compile();
        Files.createFile(completed);
      }
    }
  }

  private void extract() throws IOException, InterruptedException {
    Path archive = directory.resolve("sources.zip");
    commands.runOrFail(PROJECT_ROOT, List.of("git", "archive", "-o", archive.toString(), commit));
    unzip(archive, directory);
  }

  static void unzip(Path archive, Path directory) throws IOException {
    try (FileSystem zip = FileSystems.newFileSystem(archive);
        Stream<Path> entries = Files.walk(zip.getPath("/"))) {
      for (Path entry : entries.toList()) {
        Path copy = directory.resolve(entry.toString().substring(1));
        if (Files.isDirectory(entry)) {
          Files.createDirectories(copy);
        } else {
          Files.write(copy, Files.readAllBytes(entry));
        }
      }
    }
  }

  private void compile() throws IOException, InterruptedException {
    // Remove Error Prone by editing the POM of 988f9c4d, which has no property that turns it off.
    Path pom = directory.resolve("pom.xml");
    Files.writeString(
        pom, Files.readString(pom).replaceAll("<arg>-Xplugin:ErrorProne.*</arg>", ""));
    // Without these test dependencies, Maven does not compile the release's testkit and examples.
    for (String module : modules()) {
      Path modulePom = directory.resolve(module).resolve("pom.xml");
      Files.writeString(
          modulePom,
          Files.readString(modulePom)
              .replaceAll("<dependency>.*>raft-(testkit|examples-.*)<.*</dependency>", ""));
    }

    List<String> command = new ArrayList<>();
    command.add(BuildCommands.maven());
    command.addAll(List.of("-B", "-q", "-pl", String.join(",", modules()), "-am", "compile"));
    command.addAll(List.of("-Dspotless.check.skip", "-Denforcer.skip"));
    String repository = System.getProperty("maven.repo.local");
    if (repository != null) {
      command.add("-Dmaven.repo.local=" + repository);
    }
    commands.runOrFail(directory, command);
  }
}
