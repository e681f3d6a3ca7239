package io.bowline.raft.compatibility;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A description of an API that can be compared between releases. It lists subjects, such as types
 * or CLI commands, each with its facts, such as methods or flags. In the text form, a subject
 * starts a line and its facts follow, indented.
 *
 * <p>Most facts describe something that users can use, so a later version may add them but not
 * remove them. A fact that starts with {@link #REQUIRES} describes something that users must
 * supply, such as an abstract method or a mandatory flag. A later version may remove such a fact,
 * but may not add one to a released subject.
 */
final class ApiListing {
  static final String REQUIRES = "requires ";

  private final Map<String, Set<String>> factsBySubject = new TreeMap<>();

  /**
   * Returns the mutable set of facts (such as methods or flags) listed for a subject (such as a
   * type or command). Adds the subject if it is new.
   */
  Set<String> facts(String subject) {
    return factsBySubject.computeIfAbsent(subject, unused -> new TreeSet<>());
  }

  static ApiListing parse(String text) {
    ApiListing listing = new ApiListing();
    String subject = "";
    for (String line : text.lines().toList()) {
      if (line.startsWith(" ")) {
        listing.facts(subject).add(line.strip());
      } else {
        subject = line;
        listing.facts(subject);
      }
    }
    return listing;
  }

  String toText() {
    StringBuilder text = new StringBuilder();
    factsBySubject.forEach(
        (subject, facts) -> {
          text.append(subject).append('\n');
          facts.forEach(fact -> text.append("  ").append(fact).append('\n'));
        });
    return text.toString();
  }

  /** Returns the subjects of {@code current} that this listing does not have, in order. */
  List<String> subjectsAddedIn(ApiListing current) {
    return current.factsBySubject.keySet().stream()
        .filter(subject -> !factsBySubject.containsKey(subject))
        .toList();
  }

  /** Describes every change in {@code current} that would break a user of this listing. */
  List<String> breakingChangesIn(ApiListing current) {
    List<String> changes = new ArrayList<>();
    factsBySubject.forEach(
        (subject, before) -> {
          Set<String> after = current.factsBySubject.get(subject);
          if (after == null) {
            changes.add(subject + " was removed");
            return;
          }
          before.stream()
              .filter(fact -> !fact.startsWith(REQUIRES) && !after.contains(fact))
              .forEach(fact -> changes.add(subject + " no longer has: " + fact));
          after.stream()
              .filter(fact -> fact.startsWith(REQUIRES) && !before.contains(fact))
              .forEach(fact -> changes.add(subject + " now " + fact));
        });
    return changes;
  }
}
