package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Rules are cited by page and number, as in "durability O4". Each one that code, docs or scenarios
 * cite has a heading on its page, and each page that they name exists.
 */
class CitationTest {
  private static final Path ROOT = Path.of("..");

  /** Pages whose headings begin with the number of a rule. */
  private static final List<String> PAGES =
      List.of("durability", "host-directory", "identity", "protocol");

  private static final String RULE = "(?:D-[a-z]|[A-Z]?[0-9]+)\\b";
  private static final Pattern CITATION =
      Pattern.compile(
          "\\b(" + String.join("|", PAGES) + ") (" + RULE + "(?:(?:, | and | to )" + RULE + ")*)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (" + RULE + ")\\.? ");
  private static final Pattern PAGE = Pattern.compile("\\bdocs/[\\w/.-]+\\.(?:md|png|svg)\\b");
  private static final Pattern LINK = Pattern.compile("]\\(([^)#:]+)(?:#[^)]*)?\\)");

  /** Only the rules about the disk have a letter: a number alone may be anything. */
  private static final Pattern BARE = Pattern.compile("\\b(?:D-[a-i]|[OFP][0-9])\\b");

  private static final Pattern COMMENT =
      Pattern.compile("/\\*\\*?.*?\\*/|(?:[ \\t]*//[^\\n]*\\n)+", Pattern.DOTALL);

  /** Seeded bugs are numbered in the same way, and the rules' own page needs no citation. */
  private static final String HAS_OTHER_NUMBERS =
      ".*(seeded-bugs.*|found\\.md|durability\\.md|host-directory\\.md|CitationTest\\.java)";

  /** Where a line of a comment begins is no place to break a citation. */
  private static final Pattern BREAK = Pattern.compile("\\s*\\n\\s*(?:\\*|//|#)?\\s*");

  /** All texts that may cite, by their place. */
  private static Map<Path, String> texts() throws IOException {
    Map<Path, String> texts = new TreeMap<>();
    Files.walkFileTree(
        ROOT,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
            String name = directory.getFileName().toString();
            return name.equals("target") || name.equals(".git")
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            if (file.toString().matches(".*\\.(java|md|proto|scenario|bugs|xml|sh|py)")) {
              texts.put(ROOT.relativize(file), Files.readString(file));
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return texts;
  }

  private static Set<String> rules() throws IOException {
    Set<String> rules = new HashSet<>();
    for (String page : PAGES) {
      Matcher heading =
          HEADING.matcher(Files.readString(ROOT.resolve("docs/design/" + page + ".md")));
      while (heading.find()) {
        rules.add(page + " " + heading.group(1));
      }
    }
    return rules;
  }

  /** Each rule that a text cites; of "identity 2 to 4" the first and the last. */
  private static Set<String> cited(String text) {
    Set<String> cited = new TreeSet<>();
    Matcher citation = CITATION.matcher(BREAK.matcher(text).replaceAll(" "));
    while (citation.find()) {
      for (String rule : citation.group(2).split(", | and | to ", -1)) {
        cited.add(citation.group(1) + " " + rule);
      }
    }
    return cited;
  }

  @Test
  void eachRuleThatIsCitedHasAHeading() throws IOException {
    Set<String> rules = rules();
    List<String> without = new ArrayList<>();

    texts()
        .forEach(
            (file, text) -> {
              for (String rule : cited(text)) {
                if (!rules.contains(rule)) {
                  without.add(file + " cites " + rule);
                }
              }
            });

    assertThat(without).isEmpty();
  }

  /** A rule without its page says nothing to a reader who does not know all of them by heart. */
  @Test
  void noRuleIsCitedWithoutItsPage() throws IOException {
    List<String> bare = new ArrayList<>();

    texts()
        .forEach(
            (file, text) -> {
              if (!file.toString().matches(HAS_OTHER_NUMBERS)) {
                for (String comment : comments(file, text)) {
                  Matcher rule = BARE.matcher(CITATION.matcher(comment).replaceAll(""));
                  if (rule.find()) {
                    bare.add(file + " cites " + rule.group() + " without a page");
                  }
                }
              }
            });

    assertThat(bare).isEmpty();
  }

  /** The comments of a Java file, one after the other on one line; any other text as a whole. */
  private static List<String> comments(Path file, String text) {
    if (!file.toString().endsWith(".java")) {
      return List.of(BREAK.matcher(text).replaceAll(" "));
    }
    return COMMENT
        .matcher(text)
        .results()
        .map(comment -> BREAK.matcher(comment.group()).replaceAll(" "))
        .toList();
  }

  @Test
  void citationsAreFoundInListsAndOverLines() {
    String text = " * (durability\n   * D-h, O4 and F0): see identity 2 to\n // 4, not 5 others";

    assertThat(cited(text))
        .containsExactly(
            "durability D-h", "durability F0", "durability O4", "identity 2", "identity 4");
  }

  @Test
  void eachPageThatIsNamedExists() throws IOException {
    List<String> missing = new ArrayList<>();

    texts()
        .forEach(
            (file, text) -> {
              Matcher page = PAGE.matcher(text);
              while (page.find()) {
                if (!Files.exists(ROOT.resolve(page.group()))) {
                  missing.add(file + " names " + page.group());
                }
              }
            });

    assertThat(missing).isEmpty();
  }

  @Test
  void eachLinkOfTheDocsLeadsSomewhere() throws IOException {
    List<String> broken = new ArrayList<>();

    texts()
        .forEach(
            (file, text) -> {
              Matcher link = LINK.matcher(file.toString().endsWith(".md") ? text : "");
              while (link.find()) {
                if (!Files.exists(ROOT.resolve(file).resolveSibling(link.group(1)))) {
                  broken.add(file + " links to " + link.group(1));
                }
              }
            });

    assertThat(broken).isEmpty();
  }
}
