package io.bowline.raft.testkit.junit;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Builds the Maven command that reruns one test from the project root.
///
/// @param root the directory of the outermost enclosing project, or `null` outside a Maven build
/// @param module the directory of the module in which the test runs
record RerunCommand(@Nullable Path root, Path module) {
  static RerunCommand forWorkingDirectory() {
    return forModule(Path.of("").toAbsolutePath());
  }

  static RerunCommand forModule(Path module) {
    if (!Files.exists(module.resolve("pom.xml"))) {
      return new RerunCommand(null, module);
    }
    Path root = module;
    for (Path up = module.getParent(); up != null; up = up.getParent()) {
      if (Files.exists(up.resolve("pom.xml")) && (up.equals(root.getParent()) || lists(up, root))) {
        root = up;
      }
    }
    return new RerunCommand(root, module);
  }

  /// Whether the project's POM names the module. A folder without a POM may lie between the two.
  private static boolean lists(Path project, Path module) {
    String name = project.relativize(module).toString().replace('\\', '/');
    try {
      return Files.readString(project.resolve("pom.xml")).contains(">" + name + "</");
    } catch (IOException _) {
      return false;
    }
  }

  /// Returns a command such as `mvn -q test -Dtest=BankSimTest#keepsBalance`.
  String commandFor(Class<?> type, Method test) {
    String name = type.getName().substring(type.getPackageName().length()).replaceFirst("^\\.", "");
    String selector = name + "#" + test.getName();
    if (root == null) {
      return selector + " with";
    }
    // Maven's -am option also builds the modules that this one depends on. Tell Surefire not to
    // fail when they do not contain the selected test.
    String moduleOptions =
        root.equals(module)
            ? ""
            : "-pl "
                + root.relativize(module).toString().replace('\\', '/')
                + " -am -Dsurefire.failIfNoSpecifiedTests=false ";
    return "mvn -q "
        + moduleOptions
        + "test -Dtest="
        + (selector.contains("$") ? "'" + selector + "'" : selector);
  }

  /// Converts a module-relative path to a path relative to the project root, where the user runs
  /// the command.
  Path relativeToRoot(Path file) {
    return root == null || file.isAbsolute() ? file : root.relativize(module).resolve(file);
  }
}
