package io.bowline.raft.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Checks which changes the API gate accepts. Each nested type is a version of {@link Store}. */
class ListingTest {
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

  @Test
  void acceptsDefaultMethodsAndMovesToAnInternalSupertype() {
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
  void acceptsANewTypeAndRejectsARemovedOne() {
    assertThat(new Listing().breakingChangesIn(type(Store.class))).isEmpty();
    assertThat(type(Store.class).breakingChangesIn(new Listing()))
        .containsExactly("Store was removed");
  }

  @Test
  void flagMayGainAnAliasButNotBeRenamedOrBecomeMandatory() {
    Listing released = command(OptionSpec.builder("--all"));

    assertThat(released.breakingChangesIn(command(OptionSpec.builder("--every", "--all"))))
        .isEmpty();
    assertThat(released.breakingChangesIn(command(OptionSpec.builder("--every"))))
        .containsExactly("list no longer has: --all");
    assertThat(released.breakingChangesIn(command(OptionSpec.builder("--all").required(true))))
        .containsExactly("list now requires --all");
  }

  private static List<String> changes(Class<?> version) {
    return Listing.parse(type(Store.class).toText()).breakingChangesIn(type(version));
  }

  private static Listing type(Class<?> version) {
    Listing listing = new Listing();
    listing.facts("Store").addAll(new JavaApi(Set.of()).describe(version));
    return listing;
  }

  private static Listing command(OptionSpec.Builder option) {
    Listing listing = new Listing();
    ApiScanner.addCommand(
        "list", new CommandLine(CommandSpec.create().addOption(option.build())), listing);
    return listing;
  }
}
