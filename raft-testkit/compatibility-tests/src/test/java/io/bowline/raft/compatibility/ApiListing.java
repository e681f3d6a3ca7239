package io.bowline.raft.compatibility;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Facts about an API, grouped by subject, such as a type or a command. In the text form, a subject
 * starts a line and its facts follow, indented.
 *
 * <p>Most facts are offers, which a later version may add but not remove. A fact that starts with
 * {@link #REQUIRES} is an obligation on users, such as an abstract method or a mandatory flag. A
 * later version may remove an obligation, but may not add one to a released subject.
 */
final class ApiListing {
  static final String REQUIRES = "requires ";

  private final Map<String, Set<String>> factsBySubject = new TreeMap<>();

  /** Returns the mutable facts of a subject, adding the subject if it is new. */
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
