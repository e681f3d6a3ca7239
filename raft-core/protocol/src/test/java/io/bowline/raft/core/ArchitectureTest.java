package io.bowline.raft.core;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.util.stream.Stream;

/// Checks that the protocol is pure, and that its packages depend in one direction.
@AnalyzeClasses(packages = "io.bowline.raft", importOptions = ImportOption.DoNotIncludeTests.class)
class ArchitectureTest {
  private static final String RAFT = "io.bowline.raft";

  @ArchTest
  static final ArchRule packagesHaveNoCycles =
      slices().matching("io.bowline.(**)").should().beFreeOfCycles();

  @ArchTest static final ArchRule modelUsesNothing = mayUse(".model");

  @ArchTest static final ArchRule protocolUsesModel = mayUse(".protocol..", ".model");

  @ArchTest static final ArchRule coreUsesValues = mayUse(".core", ".model..", ".protocol..");

  @ArchTest static final ArchRule watchUsesValues = mayUse(".watch", ".model..", ".protocol");

  @ArchTest static final ArchRule transportUsesValues = mayUse(".transport", ".model", ".protocol");

  /// Bootstrap needs the transport package for the handshake messages.
  @ArchTest
  static final ArchRule bootstrapUsesValuesAndTransport =
      mayUse(".bootstrap", ".model", ".protocol", ".transport");

  /// The core and bootstrap logic use no I/O, threads, clock or random source of their own.
  @ArchTest
  static final ArchRule coreAndBootstrapArePure =
      noClasses()
          .that()
          .resideInAnyPackage(RAFT + ".core", RAFT + ".bootstrap")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "java.io..",
              "java.nio.file..",
              "java.nio.channels..",
              "java.net..",
              "java.util.concurrent..",
              "java.util.logging..",
              "java.time..",
              "org.slf4j..")
          .orShould()
          .dependOnClassesThat()
          .haveNameMatching(
              "java\\.util\\.(Random|SplittableRandom|Timer|Date|UUID)"
                  + "|java\\.util\\.random\\.RandomGeneratorFactory"
                  + "|java\\.security\\..*|java\\.lang\\.Thread.*")
          .orShould()
          .callMethod(System.class, "nanoTime")
          .orShould()
          .callMethod(System.class, "currentTimeMillis")
          .orShould()
          .callMethod(Math.class, "random")
          .because("their behavior must depend only on their inputs and the time passed to them");

  @ArchTest
  static final ArchRule noPackageUsesFilesOrSockets =
      noClasses()
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("java.nio.file..", "java.nio.channels..", "java.net..");

  private static ArchRule mayUse(String from, String... others) {
    String[] allowed =
        Stream.concat(Stream.of(from), Stream.of(others)).map(RAFT::concat).toArray(String[]::new);
    return noClasses()
        .that()
        .resideInAPackage(RAFT + from)
        .should()
        .dependOnClassesThat(
            JavaClass.Predicates.resideInAPackage(RAFT + "..")
                .and(JavaClass.Predicates.resideOutsideOfPackages(allowed)));
  }
}
