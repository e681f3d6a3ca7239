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

/** The packages of the testkit stand one above the other, and none uses one above it. */
class RoomsTest {
  private static final String TESTKIT = "io.bowline.raft.testkit";

  /** The lowest first; the empty name is the package that embedders call. */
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

  /** Its place among the rooms; negative for a class of anybody else. */
  private static int floor(JavaClass c) {
    String name = c.getPackageName();
    if (!name.equals(TESTKIT) && !name.startsWith(TESTKIT + ".")) {
      return -1;
    }
    String room = name.substring(TESTKIT.length()).replaceFirst("^\\.", "").split("\\.", 2)[0];
    assertThat(ROOMS).as("where %s stands", name).contains(room);
    return ROOMS.indexOf(room);
  }

  private static ArchRule nothingAbove(String room) {
    int floor = ROOMS.indexOf(room);
    return noClasses()
        .that(describe("stand in '" + room + "'", c -> floor(c) == floor))
        .should()
        .dependOnClassesThat(describe("stand above it", c -> floor(c) > floor));
  }

  @Test
  void noRoomUsesOneAboveIt() {
    ROOMS.forEach(room -> nothingAbove(room).check(CLASSES));
  }

  /** A helper of the checks' own tests takes its settings from a cluster, which is above them. */
  @Test
  void oneWrongReferenceIsSeen() {
    JavaClasses helper = new ClassFileImporter().importClasses(GhostGroup.class);

    assertThat(nothingAbove("checks").evaluate(helper).getFailureReport().getDetails())
        .isNotEmpty()
        .allMatch(line -> line.contains("NodeSettings"));
  }
}
