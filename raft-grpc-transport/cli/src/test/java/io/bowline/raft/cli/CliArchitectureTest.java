package io.bowline.raft.cli;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/// Checks the dependency rules of the operator's command-line tool.
class CliArchitectureTest {
  private static final String CLI = "io.bowline.raft.cli";

  /// Each package may use only those listed before it.
  private static final String[] PACKAGE_ORDER = {
    CLI + ".view",
    CLI + ".output",
    CLI + ".diagnosis",
    CLI + ".archive",
    CLI + ".remote",
    CLI + ".offline",
    CLI
  };

  @Test
  void packagesDependInOneDirection() {
    JavaClasses classes =
        new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages(CLI);
    for (int i = 1; i < PACKAGE_ORDER.length; i++) {
      noClasses()
          .that()
          .resideInAnyPackage(Arrays.copyOf(PACKAGE_ORDER, i))
          .should()
          .dependOnClassesThat()
          .resideInAPackage(PACKAGE_ORDER[i])
          .check(classes);
    }
  }
}
