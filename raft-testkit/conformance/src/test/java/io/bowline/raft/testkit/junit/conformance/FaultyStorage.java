package io.bowline.raft.testkit.junit.conformance;

import java.util.Set;
import java.util.function.Supplier;

/// A storage that deliberately violates one conformance rule.
///
/// @param defect a description of the defect
/// @param detectedBy the conformance tests that must fail; all others must not
record FaultyStorage(String defect, Supplier<StorageMedium> medium, Set<String> detectedBy) {
  static FaultyStorage of(String defect, Supplier<StorageMedium> medium, String... detectedBy) {
    return new FaultyStorage(defect, medium, Set.of(detectedBy));
  }

  @Override
  public String toString() {
    return defect;
  }
}
