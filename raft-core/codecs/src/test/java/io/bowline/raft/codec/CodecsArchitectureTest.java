package io.bowline.raft.codec;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/// Checks that JSON works without protobuf, which is optional.
@AnalyzeClasses(
    packages = "io.bowline.raft.codec",
    importOptions = ImportOption.DoNotIncludeTests.class)
class CodecsArchitectureTest {
  @ArchTest
  static final ArchRule onlyProtobufCodecUsesProtobuf =
      noClasses()
          .that()
          .doNotHaveSimpleName("ProtobufCodec")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("com.google..");
}
