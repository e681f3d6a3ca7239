package io.bowline.raft.testkit.junit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RerunCommandTest {
  @TempDir private Path root;
  private Method method;

  @BeforeEach
  void thisMethod() throws NoSuchMethodException {
    method = getClass().getDeclaredMethod("thisMethod");
  }

  private String commandFor(Path module) {
    return RerunCommand.forModule(module).commandFor(RerunCommandTest.class, method);
  }

  @Test
  void singleModuleBuildNeedsNoModuleOptions() throws IOException {
    Files.createFile(root.resolve("pom.xml"));

    assertThat(commandFor(root)).isEqualTo("mvn -q test -Dtest=RerunCommandTest#thisMethod");
  }

  @Test
  void nestedModuleIsSelectedRelativeToRoot() throws IOException {
    Path module = Files.createDirectories(root.resolve("apps/bank"));
    for (Path each : new Path[] {root, root.resolve("apps"), module}) {
      Files.createFile(each.resolve("pom.xml"));
    }

    assertThat(commandFor(module))
        .isEqualTo(
            "mvn -q -pl apps/bank -am -Dsurefire.failIfNoSpecifiedTests=false test"
                + " -Dtest=RerunCommandTest#thisMethod");
  }

  @Test
  void projectAboveAPlainFolderIsTheRootOnlyIfItListsTheModule() throws IOException {
    Path module = Files.createDirectories(root.resolve("apps/bank"));
    Files.createFile(module.resolve("pom.xml"));

    Files.writeString(root.resolve("pom.xml"), "<module>other</module>");
    assertThat(commandFor(module)).startsWith("mvn -q test ");

    Files.writeString(root.resolve("pom.xml"), "<module>apps/bank</module>");
    assertThat(commandFor(module)).startsWith("mvn -q -pl apps/bank -am ");
  }

  @Test
  void filePathsAreRelativeToProjectRoot() throws IOException {
    Path module = Files.createDirectories(root.resolve("bank"));
    Files.createFile(root.resolve("pom.xml"));
    Files.createFile(module.resolve("pom.xml"));
    Path picture = Path.of("target", "sim", "5.html");

    assertThat(RerunCommand.forModule(module).relativeToRoot(picture))
        .isEqualTo(Path.of("bank").resolve(picture));
    assertThat(RerunCommand.forModule(root).relativeToRoot(picture)).isEqualTo(picture);
    assertThat(RerunCommand.forModule(module).relativeToRoot(root.resolve("5.html")))
        .isEqualTo(root.resolve("5.html"));
  }

  @Test
  void nonMavenBuildGetsOnlyTestName() {
    assertThat(commandFor(root)).isEqualTo("RerunCommandTest#thisMethod with");
  }
}
