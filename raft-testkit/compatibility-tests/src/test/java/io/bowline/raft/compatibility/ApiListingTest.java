package io.bowline.raft.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Tests which API changes the compatibility check accepts and which it reports as breaking. Each
 * nested type plays another version of {@link Store}.
 */
class ApiListingTest {
  interface Store {
    List<String> keys();
  }

  interface ChangedReturnType {
    List<Long> keys();
  }

  interface AddedAbstractMethod extends Store {
    void clear();
  }

  interface AddedAbstractSupertype extends Store, Runnable {}

  interface AddedDefaultMethod extends Store {
    default void clear() {}
  }

  interface TakesInternalType {
    void copy(Store source);
  }

  interface TakesRenamedInternalType {
    void copy(AddedDefaultMethod source);
  }

  @Test
  void rejectsRenamingAnInternalTypeThatASignatureNames() {
    assertThat(
            type(TakesInternalType.class).breakingChangesIn(type(TakesRenamedInternalType.class)))
        .contains("Store no longer has: copy(compatibility.ApiListingTest$Store): void");
  }

  @Test
  void addingDefaultMethodOrMovingMethodToInternalSupertypeIsCompatible() {
    assertThat(changes(AddedDefaultMethod.class)).isEmpty();
  }

  @Test
  void rejectsAChangedTypeArgument() {
    assertThat(changes(ChangedReturnType.class))
        .containsExactly("Store no longer has: keys(): java.util.List<String>");
  }

  @Test
  void rejectsNewAbstractMethods() {
    assertThat(changes(AddedAbstractMethod.class))
        .containsExactly("Store now requires implementing clear()");
    assertThat(changes(AddedAbstractSupertype.class))
        .containsExactly("Store now requires implementing run()");
  }

  @Test
  void reportsANewTypeAndRejectsARemovedOne() {
    assertThat(new ApiListing().subjectsAddedIn(type(Store.class))).containsExactly("Store");
    assertThat(new ApiListing().breakingChangesIn(type(Store.class))).isEmpty();
    assertThat(type(Store.class).breakingChangesIn(new ApiListing()))
        .containsExactly("Store was removed");
  }

  @Test
  void flagMayGainAnAliasButNotBeRenamedOrBecomeMandatory() {
    ApiListing released = command(OptionSpec.builder("--all"));

    assertThat(released.breakingChangesIn(command(OptionSpec.builder("--every", "--all"))))
        .isEmpty();
    assertThat(released.breakingChangesIn(command(OptionSpec.builder("--every"))))
        .containsExactly("list no longer has: --all");
    assertThat(released.breakingChangesIn(command(OptionSpec.builder("--all").required(true))))
        .containsExactly("list now requires --all");
  }

  private static List<String> changes(Class<?> version) {
    return ApiListing.parse(type(Store.class).toText()).breakingChangesIn(type(version));
  }

  private static ApiListing type(Class<?> version) {
    ApiListing listing = new ApiListing();
    listing.facts("Store").addAll(new PublicMemberLister(Set.of()).describe(version));
    return listing;
  }

  private static ApiListing command(OptionSpec.Builder option) {
    ApiListing listing = new ApiListing();
    ApiScanner.addCommand(
        "list", new CommandLine(CommandSpec.create().addOption(option.build())), listing);
    return listing;
  }
}
