package io.bowline.raft.testkit;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import io.bowline.raft.testkit.checks.GhostGroup;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that no testkit package depends on a package in a higher layer. */
class RoomsTest {
  private static final String TESTKIT = "io.bowline.raft.testkit";

  /** The layers, lowest first. The empty name is the top-level package. */
  private static final List<String> ROOMS =
      List.of(
          "linearizability",
          "simulation",
          "disk",
          "network",
          "service",
          "checks",
          "cluster",
          "groups",
          "faults",
          "",
          "picture",
          "campaign",
          "jqwik",
          "junit");

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages(TESTKIT);

  /** Returns the index of the class's layer, or -1 for a class outside the testkit. */
  private static int floor(JavaClass c) {
    String name = c.getPackageName();
    if (!name.equals(TESTKIT) && !name.startsWith(TESTKIT + ".")) {
      return -1;
    }
    String room = name.substring(TESTKIT.length()).replaceFirst("^\\.", "").split("\\.", 2)[0];
    assertThat(ROOMS).as("layer of package %s", name).contains(room);
    return ROOMS.indexOf(room);
  }

  private static ArchRule nothingAbove(String room) {
    int floor = ROOMS.indexOf(room);
    return noClasses()
        .that(describe("are in layer '" + room + "'", c -> floor(c) == floor))
        .should()
        .dependOnClassesThat(describe("are in a higher layer", c -> floor(c) > floor));
  }

  @Test
  void noRoomUsesOneAboveIt() {
    ROOMS.forEach(room -> nothingAbove(room).check(CLASSES));
  }

  /**
   * Proves that the rule can fail, using a test helper in {@code checks} that depends on {@code
   * cluster}.
   */
  @Test
  void oneWrongReferenceIsSeen() {
    JavaClasses helper = new ClassFileImporter().importClasses(GhostGroup.class);

    assertThat(nothingAbove("checks").evaluate(helper).getFailureReport().getDetails())
        .isNotEmpty()
        .allMatch(line -> line.contains("NodeSettings"));
  }
}
