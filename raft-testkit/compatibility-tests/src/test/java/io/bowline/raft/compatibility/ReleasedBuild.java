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

/// Compiles the last release from git history into `target`. The result is never installed, because
/// it has the same Maven version as the current build. All tests share it until `mvn clean`.
final class ReleasedBuild {
  static final Path PROJECT_ROOT = Path.of("../..").toAbsolutePath().normalize();

  /// The commit of the last release, preview 17.
  private static final String COMMIT = "6e9b7a4d";

  /// The folders of the modules in that commit, which need not be those of this build.
  private static final List<String> MODULES =
      List.of(
          "raft-core/protocol",
          "raft-core/support",
          "raft-core/storage",
          "raft-core/client",
          "raft-core/tools",
          "raft-core",
          "raft-core/codecs",
          "raft-core/telemetry",
          "raft-core/rocksdb",
          "raft-grpc-transport",
          "raft-grpc-transport/cli");

  private static final Path DIRECTORY = Path.of("target", "release-" + COMMIT).toAbsolutePath();

  private ReleasedBuild() {}

  static boolean contains(Path file) {
    return file.startsWith(DIRECTORY);
  }

  /// Returns the test class path with the release's libraries and CLI in place of this build.
  static String classPath() throws IOException, InterruptedException {
    buildOnce();
    Stream<Path> own =
        Stream.concat(
            MODULES.stream().map(module -> DIRECTORY.resolve(module).resolve("target/classes")),
            Stream.of(Path.of("target/test-classes").toAbsolutePath()));
    Stream<Path> thirdParty =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .map(Path::of)
            .filter(entry -> entry.getFileName().toString().matches("(?!raft-|bowline-).*\\.jar"));
    return Stream.concat(own, thirdParty).map(Path::toString).collect(joining(File.pathSeparator));
  }

  private static void buildOnce() throws IOException, InterruptedException {
    // Tests in two JVMs may need the release at once. Closing the channel releases the lock.
    Path lock = Files.createDirectories(DIRECTORY).resolve("build.lock");
    try (FileChannel channel = FileChannel.open(lock, CREATE, WRITE)) {
      channel.lock();
      Path completed = DIRECTORY.resolve("compiled");
      if (!Files.exists(completed)) {
        extractSources(DIRECTORY);
        compile();
        Files.createFile(completed);
      }
    }
  }

  /// Writes the release's source tree, or skips the calling test if git does not have it.
  static void extractSources(Path directory) throws IOException, InterruptedException {
    BuildCommands commands = new BuildCommands(directory.resolve("git.log"));
    assumeTrue(commands.hasCommit(COMMIT), "needs git and a clone that contains commit " + COMMIT);
    Path archive = directory.resolve("sources.zip");
    commands.runOrFail(PROJECT_ROOT, List.of("git", "archive", "-o", archive.toString(), COMMIT));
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

  private static void compile() throws IOException, InterruptedException {
    // Without these test dependencies, Maven does not compile the release's testkit and examples.
    for (String module : MODULES) {
      Path modulePom = DIRECTORY.resolve(module).resolve("pom.xml");
      Files.writeString(
          modulePom,
          Files.readString(modulePom)
              .replaceAll(
                  "<dependency>.*>raft-(testkit|fixtures|examples-.*)<.*</dependency>", ""));
    }

    List<String> command = new ArrayList<>();
    command.add(BuildCommands.maven());
    command.addAll(List.of("-B", "-q", "-pl", String.join(",", MODULES), "-am", "compile"));
    command.addAll(List.of("-Dspotless.check.skip", "-Denforcer.skip"));
    String repository = System.getProperty("maven.repo.local");
    if (repository != null) {
      command.add("-Dmaven.repo.local=" + repository);
    }
    new BuildCommands(DIRECTORY.resolve("build.log")).runOrFail(DIRECTORY, command);
  }
}
