package io.bowline.raft.testkit.junit.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that the manual quotes the example tests and lists every conformance rule. */
class ConformanceDocTest {
  private static final Path ROOT = Path.of("..");
  private static final Path DOC = ROOT.resolve("docs/guide/extensions.md");
  private static final Pattern RULE_ROW =
      Pattern.compile("\\| `([a-z]\\w+)` \\|$", Pattern.MULTILINE);

  @Test
  void pageQuotesTheExampleTests() throws IOException {
    String doc = Files.readString(DOC);

    assertThat(doc)
        .contains(
            block("raft-testkit", "testkit/junit/conformance/SegmentedStorageConformanceTest"))
        .contains(block("raft-grpc-transport", "grpc/GrpcTransportConformanceTest"));
  }

  private static String block(String module, String test) throws IOException {
    Path source = ROOT.resolve(module).resolve("src/test/java/io/bowline/raft/" + test + ".java");
    return "```java\n" + Files.readString(source) + "```";
  }

  @Test
  void pageListsEveryRule() throws IOException {
    Set<String> listed = new TreeSet<>();
    Matcher rows = RULE_ROW.matcher(Files.readString(DOC));
    while (rows.find()) {
      listed.add(rows.group(1));
    }

    Set<String> rules = new TreeSet<>(ConformanceRun.testsOf(StorageConformance.class));
    rules.addAll(ConformanceRun.testsOf(TransportConformance.class));
    assertThat(listed).isEqualTo(rules);
  }
}
