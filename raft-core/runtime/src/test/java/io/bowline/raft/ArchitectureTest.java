package io.bowline.raft;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/// Enforces the allowed package dependencies (docs/design/architecture.md) in this module, the
/// modules below it and the offline tools.
@AnalyzeClasses(packages = "io.bowline.raft", importOptions = ImportOption.DoNotIncludeTests.class)
class ArchitectureTest {
  private static final String RAFT = "io.bowline.raft";

  @ArchTest
  static final ArchRule packagesHaveNoCycles =
      slices().matching("io.bowline.(**)").should().beFreeOfCycles();

  @ArchTest
  static final ArchRule validationUsesModelOnly = mayUse(RAFT + ".validation", RAFT + ".model");

  @ArchTest static final ArchRule loggingUsesNothing = mayUse(RAFT + ".logging");

  @ArchTest static final ArchRule threadsUseNothing = mayUse(RAFT + ".threads");

  @ArchTest static final ArchRule diskUsesNothing = mayUse(RAFT + ".disk..", RAFT + ".logging");

  @ArchTest
  static final ArchRule snapshotsUseTheDisk =
      mayUse(
          RAFT + ".storage.snapshot",
          RAFT + ".disk..",
          RAFT + ".model..",
          RAFT + ".protocol..",
          RAFT + ".logging");

  @ArchTest
  static final ArchRule archiveUsesNoLog =
      mayUse(
          RAFT + ".storage.directory.archive",
          RAFT + ".disk..",
          RAFT + ".logging",
          RAFT + ".model..",
          RAFT + ".protocol..",
          RAFT + ".storage.snapshot");

  /// The storage interfaces may refer to snapshot files, but not to a log implementation.
  @ArchTest
  static final ArchRule storageApiDoesNotUseItsImplementations =
      mayUse(
          RAFT + ".storage",
          RAFT + ".disk..",
          RAFT + ".model..",
          RAFT + ".protocol..",
          RAFT + ".storage.snapshot");

  @ArchTest
  static final ArchRule commonStorageUsesNeitherLayout =
      mayUse(
          RAFT + ".storage.common",
          RAFT + ".disk..",
          RAFT + ".model..",
          RAFT + ".protocol..",
          RAFT + ".storage",
          RAFT + ".storage.snapshot");

  @ArchTest
  static final ArchRule logDoesNotUseDirectoryPackage =
      mayUse(
          RAFT + ".storage.log",
          RAFT + ".disk..",
          RAFT + ".logging",
          RAFT + ".model..",
          RAFT + ".protocol..",
          RAFT + ".storage");

  @ArchTest
  static final ArchRule theDirectoryUsesLogAndSnapshots =
      mayUse(
          RAFT + ".storage.directory",
          RAFT + ".disk..",
          RAFT + ".logging",
          RAFT + ".model..",
          RAFT + ".protocol..",
          RAFT + ".storage",
          RAFT + ".storage.directory.archive",
          RAFT + ".storage.common",
          RAFT + ".storage.directory.disaster..",
          RAFT + ".storage.group",
          RAFT + ".storage.directory.legacy",
          RAFT + ".storage.directory.rebuild",
          RAFT + ".storage.log",
          RAFT + ".storage.shared..",
          RAFT + ".storage.snapshot");

  @ArchTest
  static final ArchRule liveStorageUsesNoOfflineCommand =
      mayUse(
          RAFT + ".storage.group",
          RAFT + ".disk..",
          RAFT + ".model..",
          RAFT + ".protocol..",
          RAFT + ".storage",
          RAFT + ".storage.common",
          RAFT + ".storage.log",
          RAFT + ".storage.snapshot");

  @ArchTest
  static final ArchRule disasterPlannerUsesNoFiles =
      mayUse(
          RAFT + ".storage.directory.disaster",
          RAFT + ".logging",
          RAFT + ".model..",
          RAFT + ".protocol..",
          RAFT + ".storage",
          RAFT + ".storage.common");

  @ArchTest
  static final ArchRule disasterPlannerIsPure =
      noClasses()
          .that()
          .resideInAPackage(RAFT + ".storage.directory.disaster")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "java.io..", "java.nio.file..", "java.time..", "java.util.concurrent..")
          .because("every host must compute the same plan");

  @ArchTest
  static final ArchRule disasterHostUsesNoLog =
      mayUse(
          RAFT + ".storage.directory.disaster.host",
          RAFT + ".disk..",
          RAFT + ".model..",
          RAFT + ".protocol..",
          RAFT + ".storage",
          RAFT + ".storage.directory.archive",
          RAFT + ".storage.common",
          RAFT + ".storage.directory.disaster",
          RAFT + ".storage.snapshot");

  @ArchTest
  static final ArchRule theSharedLogUsesSnapshots =
      mayUse(
          RAFT + ".storage.shared..",
          RAFT + ".disk..",
          RAFT + ".logging",
          RAFT + ".model..",
          RAFT + ".protocol..",
          RAFT + ".storage",
          RAFT + ".storage.common",
          RAFT + ".storage.snapshot",
          RAFT + ".threads");

  @ArchTest
  static final ArchRule hostDoesNotUsePublicApi =
      mayUse(
          RAFT + ".host..",
          RAFT + ".core",
          RAFT + ".disk..",
          RAFT + ".logging",
          RAFT + ".model..",
          RAFT + ".protocol..",
          RAFT + ".runtime..",
          RAFT + ".storage",
          RAFT + ".storage.common",
          RAFT + ".storage.group",
          RAFT + ".storage.shared..",
          RAFT + ".storage.snapshot",
          RAFT + ".threads",
          RAFT + ".transport",
          RAFT + ".validation",
          RAFT + ".watch");

  /// An internal class that needs no type of the public API belongs in a package below it.
  @ArchTest
  static void apiPackageHoldsOnlyPublicTypesAndTheirAdapters(JavaClasses classes) {
    Predicate<JavaClass> isApi =
        one ->
            one.getPackageName().equals(RAFT) && one.getModifiers().contains(JavaModifier.PUBLIC);
    assertThat(classes.getPackage(RAFT).getClasses())
        .filteredOn(one -> one.isTopLevelClass() && !one.getSimpleName().equals("package-info"))
        .filteredOn(isApi.negate())
        .isNotEmpty()
        .allMatch(
            one ->
                one.getDirectDependenciesFromSelf().stream()
                    .map(Dependency::getTargetClass)
                    .anyMatch(isApi),
            "uses a public type of its package");
  }

  @ArchTest
  static final ArchRule clientUsesModelAndTransport =
      mayUse(
          RAFT + ".client",
          RAFT + ".model..",
          RAFT + ".protocol..",
          RAFT + ".transport",
          RAFT + ".logging",
          RAFT + ".threads",
          RAFT + ".validation",
          RAFT + ".watch");

  /// The public types are exempt, because their factory methods refer to other classes.
  @ArchTest
  static final ArchRule internalClientClassesHaveNoCycles =
      slices()
          .assignedFrom(
              new SliceAssignment() {
                @Override
                public SliceIdentifier getIdentifierOf(JavaClass one) {
                  if (one.getEnclosingClass().isPresent()) {
                    return getIdentifierOf(one.getEnclosingClass().get());
                  }
                  return one.getPackageName().equals(RAFT + ".client")
                          && !one.getModifiers().contains(JavaModifier.PUBLIC)
                      ? SliceIdentifier.of(one.getSimpleName())
                      : SliceIdentifier.ignore();
                }

                @Override
                public String getDescription() {
                  return "the client's internal classes";
                }
              })
          .should()
          .beFreeOfCycles();

  @ArchTest
  static final ArchRule mutableClientFieldsArePrivate =
      fields()
          .that()
          .areDeclaredInClassesThat()
          .resideInAPackage(RAFT + ".client")
          .and()
          .areDeclaredInClassesThat()
          .areNotPrivate()
          .and()
          .areNotFinal()
          .should()
          .bePrivate();

  /// The runtime may depend only on lower layers, not on the public API. It calls application code
  /// through its own interfaces, for which the public API supplies adapters.
  @ArchTest
  static final ArchRule runtimeUsesTheLayersBelow =
      mayUse(
          RAFT + ".runtime..",
          RAFT + ".core",
          RAFT + ".disk..",
          RAFT + ".bootstrap",
          RAFT + ".logging",
          RAFT + ".model..",
          RAFT + ".protocol..",
          RAFT + ".storage",
          RAFT + ".storage.snapshot",
          RAFT + ".threads",
          RAFT + ".transport",
          RAFT + ".watch");

  /// Each subpackage of the runtime may depend only on those that this test lists before it. The
  /// parent package wires them together.
  @ArchTest
  static void runtimePackagesDependInOneDirection(JavaClasses classes) {
    requireOrder(
        classes,
        RAFT + ".runtime",
        ".exec",
        ".service",
        ".date",
        ".call",
        ".observe",
        ".request",
        ".session",
        ".log",
        ".compare",
        ".state",
        ".snapshot",
        ".database",
        ".apply",
        ".scrub",
        ".peer",
        ".handshake",
        "");
  }

  @ArchTest
  static void hostPackagesDependInOneDirection(JavaClasses classes) {
    requireOrder(
        classes,
        RAFT + ".host",
        ".common",
        ".config",
        ".request",
        ".balance",
        ".rebuild",
        ".autopilot",
        "");
  }

  @ArchTest
  static void sharedLogPackagesDependInOneDirection(JavaClasses classes) {
    requireOrder(classes, RAFT + ".storage.shared", ".format", "", ".offline");
  }

  private static void requireOrder(JavaClasses classes, String parent, String... order) {
    for (int lower = 0; lower < order.length; lower++) {
      for (int higher = lower + 1; higher < order.length; higher++) {
        noClasses()
            .that()
            .resideInAPackage(parent + order[lower])
            .should()
            .dependOnClassesThat()
            .resideInAPackage(parent + order[higher])
            .check(classes);
      }
    }
  }

  /// NullAway silently skips any package that lacks `@NullMarked`.
  @ArchTest
  static final ArchRule everyPackageIsNullMarked =
      classes()
          .should(
              new ArchCondition<>("be in a package that is @NullMarked") {
                private Set<String> packages = new TreeSet<>();

                @Override
                public void init(java.util.Collection<JavaClass> all) {
                  packages = new TreeSet<>();
                }

                @Override
                public void check(JavaClass one, ConditionEvents events) {
                  boolean marked = one.getPackage().isAnnotatedWith(NullMarked.class);
                  if (!marked && packages.add(one.getPackageName())) {
                    events.add(
                        SimpleConditionEvent.violated(
                            one, "package " + one.getPackageName() + " is not @NullMarked"));
                  }
                }
              });

  /// The application chooses the logging backend, which may throw. All logging must therefore go
  /// through `GuardedLogger`, which catches those exceptions.
  @ArchTest
  static final ArchRule onlyGuardedLoggerCreatesLoggers =
      noClasses()
          .that()
          .doNotHaveSimpleName("GuardedLogger")
          .should()
          .dependOnClassesThat()
          .haveFullyQualifiedName("org.slf4j.LoggerFactory");

  @ArchTest
  static final ArchRule noPackageIsNamedUtil =
      noClasses().should().resideInAPackage("..util..").allowEmptyShould(true);

  private static ArchRule mayUse(String from, String... others) {
    String[] allowed = java.util.Arrays.copyOf(others, others.length + 1);
    allowed[others.length] = from;
    return noClasses()
        .that()
        .resideInAPackage(from)
        .should()
        .dependOnClassesThat(
            new com.tngtech.archunit.base.DescribedPredicate<>(
                "are in a Bowline package that is not allowed here") {
              @Override
              public boolean test(JavaClass used) {
                return used.getPackageName().startsWith("io.bowline")
                    && !JavaClass.Predicates.resideInAnyPackage(allowed).test(used);
              }
            });
  }

  /// Guards against rules that pass only because they match no classes.
  @ArchTest
  static void analysisCoversTheExpectedPackages(JavaClasses all) {
    Set<String> packages = new TreeSet<>();
    all.forEach(one -> packages.add(one.getPackageName()));
    assertThat(packages)
        .contains(
            RAFT + ".model",
            RAFT + ".core",
            RAFT + ".bootstrap",
            RAFT + ".client",
            RAFT + ".logging",
            RAFT + ".disk",
            RAFT + ".storage",
            RAFT + ".storage.directory",
            RAFT + ".storage.log",
            RAFT + ".storage.snapshot",
            RAFT + ".runtime");
  }
}
