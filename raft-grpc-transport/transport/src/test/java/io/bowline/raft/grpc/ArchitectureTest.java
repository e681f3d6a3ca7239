package io.bowline.raft.grpc;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.LocationProvider;
import com.tngtech.archunit.lang.ArchRule;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/// Checks the dependency rules of this module's production code.
@AnalyzeClasses(locations = ArchitectureTest.ThisModule.class)
class ArchitectureTest {
  private static final String RAFT = "io.bowline.raft";
  private static final String INTERNAL = RAFT + ".grpc.internal";

  /// The internal packages in dependency order. Each may use only those listed before it.
  private static final List<String> PACKAGE_ORDER =
      List.of("net", "wire", "tls", "limit", "peer", "client", "admin");

  /// Leaves out the core and the testkit, which are built first and have their own rules.
  static final class ThisModule implements LocationProvider {
    @Override
    public Set<Location> get(Class<?> testClass) {
      return Set.of(Location.of(Path.of("target", "classes")));
    }
  }

  @ArchTest
  static final ArchRule grpcDoesNotUseCoreInternals =
      noClasses()
          .that()
          .resideInAPackage(RAFT + ".grpc..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              RAFT + ".core..", RAFT + ".runtime..", RAFT + ".storage..", RAFT + ".testkit..");

  /// Confines Netty to a few classes, so that an application can use a different Netty alongside.
  @ArchTest
  static final ArchRule onlyNettyAdaptersUseNetty =
      noClasses()
          .that()
          .resideInAPackage(RAFT + ".grpc..")
          .and()
          .doNotHaveSimpleName("GrpcListener")
          .and()
          .haveNameNotMatching(".*\\.Netty\\w+(\\$.*)?")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.grpc.netty..");

  @ArchTest
  static void internalPackagesDependInOneDirection(JavaClasses classes) {
    String[] packages =
        PACKAGE_ORDER.stream().map(name -> INTERNAL + "." + name).toArray(String[]::new);
    for (int i = 1; i < packages.length; i++) {
      noClasses()
          .that()
          .resideInAnyPackage(Arrays.copyOf(packages, i))
          .should()
          .dependOnClassesThat()
          .resideInAPackage(packages[i])
          .check(classes);
    }
  }

  /// Forbids package cycles, except that internal packages may use the public value types and
  /// callback interfaces.
  @ArchTest
  static final ArchRule packagesHaveNoCycles =
      slices()
          .matching("io.bowline.(**)")
          .should()
          .beFreeOfCycles()
          .ignoreDependency(
              resideInAPackage(INTERNAL + ".."),
              belongToAnyOf(
                  Authenticator.class,
                  Authorizer.class,
                  Caller.class,
                  Restorer.class,
                  TransportBudget.class));
}
