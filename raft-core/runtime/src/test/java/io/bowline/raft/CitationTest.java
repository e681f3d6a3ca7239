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
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks that cited design rules, page paths, Markdown links and their anchors all exist.
class CitationTest {
  private static final Path ROOT = Path.of("../..");

  /// The design documents that define numbered rules, which comments cite. Each rule has a heading
  /// that begins with its number.
  private static final List<String> PAGES = List.of("durability", "identity", "protocol");

  /// The name under which comments cite the design rules for the log that many groups share. These
  /// rules have no document of their own, so their headings in another document start with this
  /// name.
  private static final String SHARED_LOG = "host-directory";

  private static final String RULE = "(?:D-[a-z]|[A-Z]?[0-9]+)\\b";
  private static final Pattern CITATION =
      Pattern.compile(
          "\\b("
              + SHARED_LOG
              + "|"
              + String.join("|", PAGES)
              + ")(?:\\.md)?(?: rules?)? ("
              + RULE
              + "(?:(?:, | and | to )"
              + RULE
              + ")*)");
  private static final Pattern HEADING =
      Pattern.compile("(?m)^#+ (" + SHARED_LOG + " )?(" + RULE + ")\\.? ");
  private static final Pattern PAGE =
      Pattern.compile("\\b(docs/[\\w/.-]+\\.(?:md|png|svg))\\b(?:#([\\w-]+))?");
  private static final Pattern CONCATENATION = Pattern.compile("\"\\s*\\+\\s*\"");
  private static final Pattern URL = Pattern.compile("https?://[^\\s)]+");
  private static final Pattern LINK = Pattern.compile("]\\(([^)#:]*)(?:#([^)]*))?\\)");
  private static final Pattern TITLE = Pattern.compile("(?m)^#{1,6} +(.+)$");
  private static final Pattern EXPLICIT_ANCHOR = Pattern.compile("<a (?:id|name)=\"([^\"]+)\"");
  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");

  /// Matches a design rule that is cited without its page name. Only storage rules can be found
  /// this way, because their numbers start with a letter.
  private static final Pattern BARE = Pattern.compile("\\b(?:D-[a-i]|[OFP][0-9])\\b");

  private static final Pattern COMMENT =
      Pattern.compile("/\\*\\*?.*?\\*/|(?:[ \\t]*//[^\\n]*\\n)+", Pattern.DOTALL);

  /// Files that may contain a rule number without a page name: the page that defines the rules,
  /// this test, and the seeded bugs, whose IDs look like rule numbers.
  private static final String HAS_OTHER_NUMBERS =
      ".*(seeded-bugs.*|durability\\.md|CitationTest\\.java)";

  /// A line break and comment prefix, which may occur in the middle of a citation.
  private static final Pattern BREAK = Pattern.compile("\\s*\\n\\s*(?:\\*|///?|#)?\\s*");

  /// Returns the contents of all source and documentation files, by relative path.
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
            if (file.toString().matches(".*\\.(java|md|proto|scenario|bugs|xml|yml|json|sh|py)")) {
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
        rules.add((heading.group(1) == null ? page : SHARED_LOG) + " " + heading.group(2));
      }
    }
    return rules;
  }

  /// Returns the cited rules. A range such as "identity 2 to 4" yields its two ends.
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
  void everyCitedDesignRuleHasAHeadingInTheDesignDocs() throws IOException {
    Set<String> rules = rules();
    List<String> without = new ArrayList<>();

    texts()
        .forEach((file, text) -> {
          for (String rule : cited(text)) {
            if (!rules.contains(rule)) {
              without.add(file + " cites " + rule);
            }
          }
        });

    assertThat(without).isEmpty();
  }

  /// A comment that cites a design rule must name the document as well as the rule number, because
  /// each document numbers its rules separately.
  @Test
  void everyDesignRuleCitationNamesItsDocumentationPage() throws IOException {
    List<String> bare = new ArrayList<>();

    texts()
        .forEach((file, text) -> {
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

  /// Returns each comment of a Java file, or the whole of another file, as a single line.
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
  void citationParserHandlesListsOfRulesAndLineBreaks() {
    String text =
        " * (durability\n   * D-h, O4 and\n  /// F0): see identity.md rules 2 to\n // 4, not 5 others";

    assertThat(cited(text))
        .containsExactly(
            "durability D-h", "durability F0", "durability O4", "identity 2", "identity 4");
  }

  @Test
  void everyPageAndHeadingThatCodeOrAlertsNameExists() throws IOException {
    List<String> missing = new ArrayList<>();

    for (Map.Entry<Path, String> file : texts().entrySet()) {
      for (String reference : missingReferences(file.getValue())) {
        missing.add(file.getKey() + " names " + reference);
      }
    }

    assertThat(missing).isEmpty();
  }

  /// The logs and alerts of a release keep naming these headings after the code has changed.
  @Test
  void everyPageAndHeadingThatAReleaseNamesExists() throws IOException {
    String released = Files.readString(Path.of("src/test/resources/released-links.txt"));

    assertThat(missingReferences(released)).isEmpty();
  }

  @Test
  void referenceCheckReportsAMissingHeadingInAConcatenatedString() throws IOException {
    String reference = "docs/README.md" + '#' + "no-such-heading";

    assertThat(missingReferences(reference.replace("#", "\"\n  + \"#"))).containsExactly(reference);
  }

  private static List<String> missingReferences(String text) throws IOException {
    List<String> missing = new ArrayList<>();
    String joined = CONCATENATION.matcher(text).replaceAll("");
    Matcher reference = PAGE.matcher(URL.matcher(joined).replaceAll(""));
    while (reference.find()) {
      Path page = ROOT.resolve(reference.group(1));
      String anchor = reference.group(2);
      if (!Files.exists(page) || (anchor != null && !anchors(page).contains(anchor))) {
        missing.add(reference.group());
      }
    }
    return missing;
  }

  @Test
  void markdownLinksAndAnchorsResolve() throws IOException {
    List<String> broken = new ArrayList<>();

    for (Path file : texts().keySet()) {
      if (file.toString().endsWith(".md")) {
        brokenLinks(ROOT.resolve(file)).forEach(link -> broken.add(file + " links to " + link));
      }
    }

    assertThat(broken).isEmpty();
  }

  @Test
  void linkCheckReportsMissingFilesAndAnchors(@TempDir Path directory) throws IOException {
    Files.writeString(
        directory.resolve("other.md"),
        """
        # 3. A peer's `exit`
        ## Steps
        ## Steps
        <a id="explicit"></a>
        ```sh
        # comment
        ```
        """);
    Path page =
        Files.writeString(
            directory.resolve("page.md"),
            """
            # Top
            [a](#top) [b](other.md#3-a-peers-exit) [c](other.md#steps-1) [d](other.md#explicit)
            [e](https://example.com/#external) [f](other.md)
            [g](#steps) [h](other.md#comment) [i](missing.md)
            """);

    assertThat(brokenLinks(page)).containsExactly("#steps", "other.md#comment", "missing.md");
  }

  private static List<String> brokenLinks(Path page) throws IOException {
    List<String> broken = new ArrayList<>();
    Matcher link = LINK.matcher(Files.readString(page));
    while (link.find()) {
      String path = link.group(1);
      String anchor = link.group(2);
      Path target = path.isEmpty() ? page : page.resolveSibling(path);
      if (!Files.exists(target)) {
        broken.add(path);
      } else if (anchor != null
          && target.toString().endsWith(".md")
          && !anchors(target).contains(anchor)) {
        broken.add(path + "#" + anchor);
      }
    }
    return broken;
  }

  /// Returns a page's explicit anchors and those that GitHub derives from its headings.
  private static Set<String> anchors(Path page) throws IOException {
    String text = CODE_BLOCK.matcher(Files.readString(page)).replaceAll("");
    Set<String> anchors = new HashSet<>();
    Matcher title = TITLE.matcher(text);
    while (title.find()) {
      String slug =
          title
              .group(1)
              .strip()
              .toLowerCase(Locale.ROOT)
              .replaceAll("]\\([^)]*\\)|[^\\p{L}\\p{N} _-]", "")
              .replace(' ', '-');
      String unique = slug;
      for (int repeat = 1; !anchors.add(unique); repeat++) {
        unique = slug + "-" + repeat;
      }
    }
    EXPLICIT_ANCHOR.matcher(text).results().forEach(anchor -> anchors.add(anchor.group(1)));
    return anchors;
  }
}
