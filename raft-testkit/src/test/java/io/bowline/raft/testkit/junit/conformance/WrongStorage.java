package io.bowline.raft.testkit.junit.conformance;

import java.util.Set;
import java.util.function.Supplier;

/**
 * A storage that deliberately violates one conformance rule.
 *
 * @param what a description of the defect
 * @param seenBy the conformance tests that must fail; all others must not
 */
record WrongStorage(String what, Supplier<StorageMedium> medium, Set<String> seenBy) {
  static WrongStorage of(String what, Supplier<StorageMedium> medium, String... seenBy) {
    return new WrongStorage(what, medium, Set.of(seenBy));
  }

  @Override
  public String toString() {
    return what;
  }
}
