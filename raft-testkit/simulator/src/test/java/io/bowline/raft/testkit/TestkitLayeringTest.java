package io.bowline.raft.testkit;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchRule;
import io.bowline.raft.testkit.checks.safety.CheckerFixture;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests that no testkit package depends on a package in a higher layer.
class TestkitLayeringTest {
  private static final String TESTKIT = "io.bowline.raft.testkit";

  /// The layers, lowest first. The empty name is the top-level package.
  private static final List<String> LAYERS =
      List.of(
          "proxy",
          "values",
          "linearizability",
          "simulation",
          "engine",
          "disk",
          "network",
          "service",
          "workload",
          "checks",
          "checks.coverage",
          "checks.model",
          "checks.messages",
          "checks.resources",
          "checks.safety",
          "checks.leader",
          "checks.calls",
          "cluster.settings",
          "cluster.process",
          "cluster",
          "cluster.healed",
          "faults",
          "",
          "picture",
          "report",
          "shrink",
          "jqwik",
          "junit");

  /// Returns the index of the class's layer, or -1 for a class outside the testkit.
  private static int layerIndex(JavaClass c) {
    String name = c.getPackageName();
    if (!name.equals(TESTKIT) && !name.startsWith(TESTKIT + ".")) {
      return -1;
    }
    String layer = name.substring(TESTKIT.length()).replaceFirst("^\\.", "");
    assertThat(LAYERS).as("layer of package %s", name).contains(layer);
    return LAYERS.indexOf(layer);
  }

  private static ArchRule noUpwardDependencies(String layer) {
    int layerIndex = LAYERS.indexOf(layer);
    return noClasses()
        .that(describe("are in layer '" + layer + "'", c -> layerIndex(c) == layerIndex))
        .should()
        .dependOnClassesThat(describe("are in a higher layer", c -> layerIndex(c) > layerIndex));
  }

  @Test
  void noLayerDependsOnHigherLayer() {
    LAYERS.forEach(layer -> noUpwardDependencies(layer).check(ArchitectureTest.TESTKIT));
  }

  /// Proves that the layering rule detects violations, using a test helper in the package
  /// `checks.safety` that depends on the higher package `cluster.settings`.
  @Test
  void detectsUpwardDependency() {
    JavaClasses helper = new ClassFileImporter().importClasses(CheckerFixture.class);

    assertThat(
            noUpwardDependencies("checks.safety").evaluate(helper).getFailureReport().getDetails())
        .isNotEmpty()
        .allMatch(line -> line.contains("NodeSettings"));
  }
}
