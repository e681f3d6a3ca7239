package io.bowline.raft.micrometer;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/// Checks that each adapter works without the library of the other.
@AnalyzeClasses(
    packages = {"io.bowline.raft.micrometer", "io.bowline.raft.opentelemetry"},
    importOptions = ImportOption.DoNotIncludeTests.class)
class TelemetryArchitectureTest {
  private static final String RAFT = "io.bowline.raft";

  /// Micrometer is optional, so only its own package may depend on it.
  @ArchTest
  static final ArchRule onePackageNeedsMicrometer =
      noClasses()
          .that()
          .resideOutsideOfPackage(RAFT + ".micrometer")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.micrometer..", RAFT + ".micrometer");

  /// OpenTelemetry is optional, so only its own package may depend on it.
  @ArchTest
  static final ArchRule onePackageNeedsOpenTelemetry =
      noClasses()
          .that()
          .resideOutsideOfPackage(RAFT + ".opentelemetry")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.opentelemetry..", RAFT + ".opentelemetry");
}
