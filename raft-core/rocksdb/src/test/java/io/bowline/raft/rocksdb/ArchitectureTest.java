package io.bowline.raft.rocksdb;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/// Keeps the engine apart from the API (docs/design/architecture.md).
@AnalyzeClasses(
    packages = ArchitectureTest.API,
    importOptions = ImportOption.DoNotIncludeTests.class)
class ArchitectureTest {
  static final String API = "io.bowline.raft.rocksdb";

  @ArchTest
  static final ArchRule engineDoesNotUseTheApi =
      noClasses()
          .that()
          .resideInAPackage(API + ".engine")
          .should()
          .dependOnClassesThat()
          .resideInAPackage(API);

  @ArchTest
  static final ArchRule onlyTheEngineCallsRocksDb =
      noClasses()
          .that()
          .resideInAPackage(API)
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.rocksdb..");
}
