package io.bowline.raft.testkit;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests that JUnit and jqwik are optional dependencies, needed only by their integration packages.
@Tag("slow")
class OptionalApisTest {
  private static final String FOR_JUNIT = "io.bowline.raft.testkit.junit..";
  private static final String FOR_JQWIK = "io.bowline.raft.testkit.jqwik..";
  private static final String[] JUNIT = {"org.junit..", "org.opentest4j.."};
  private static final String JQWIK = "net.jqwik..";

  private static final JavaClasses SHIPPED =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("io.bowline.raft");

  @Test
  void onlyTheJunitIntegrationPackagesDependOnJunit() {
    noClasses()
        .that()
        .resideOutsideOfPackage(FOR_JUNIT)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(JUNIT)
        .check(SHIPPED);
  }

  @Test
  void onlyTheJqwikIntegrationPackageDependsOnJqwik() {
    noClasses()
        .that()
        .resideOutsideOfPackage(FOR_JQWIK)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(JQWIK)
        .check(SHIPPED);
  }

  /// Only the integration packages may use JUnit or jqwik, even indirectly, so that all other
  /// classes load without them.
  @Test
  void noOtherPackageDependsOnIntegrationPackages() {
    noClasses()
        .that()
        .resideOutsideOfPackages(FOR_JUNIT, FOR_JQWIK)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(FOR_JUNIT, FOR_JQWIK)
        .check(SHIPPED);
  }

  @Test
  void bytecodeScanIncludesTheJunitAndJqwikPackages() {
    assertThat(SHIPPED)
        .extracting(JavaClass::getName)
        .contains(
            "io.bowline.raft.testkit.junit.SimTest",
            "io.bowline.raft.testkit.jqwik.RaftArbitraries",
            "io.bowline.raft.testkit.engine.Simulation");
  }

  @Test
  void moduleAndPomDeclareFrameworksOptional() throws IOException {
    String module = Files.readString(Path.of("src", "main", "java", "module-info.java"));
    String pom = Files.readString(Path.of("pom.xml"));

    assertThat(module)
        .contains("requires static net.jqwik.api;", "requires static org.junit.jupiter.api;");
    assertThat(pom)
        .contains(
            "<artifactId>junit-jupiter-api</artifactId><optional>true</optional>",
            "<artifactId>jqwik-api</artifactId><optional>true</optional>");
  }
}
