package io.bowline.raft.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WordCorpusTest {
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  @TempDir Path directory;

  private List<String> words(String text, String charset) throws IOException {
    Path file = Files.writeString(directory.resolve("notes.txt"), text, Charset.forName(charset));
    return WordCorpus.read(List.of(file), Long.MAX_VALUE).words();
  }

  @Test
  void byteOrderMarkIsIgnored() throws IOException {
    assertThat(words(BYTE_ORDER_MARK + "Café 2\r\nnoir", "UTF-8"))
        .containsExactly("café", "2", "noir");
  }

  @Test
  void combiningMarksStayInsideWords() throws IOException {
    assertThat(words("हिन्दी भाषा, cafe\u0301 café", "UTF-8"))
        .containsExactly("हिन्दी", "भाषा", "café", "café");
  }

  @Test
  void emptyFileHasNoWords() throws IOException {
    assertThat(words("", "UTF-8")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"café noir, ISO-8859-1", "noir, UTF-16", "noir, UTF-16LE", "noir, X-UTF-32LE-BOM"})
  void otherEncodingIsRefusedWithTheFileAndTheRemedy(String text, String charset) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> words(text, charset))
        .withMessageContainingAll("notes.txt", "save it as UTF-8");
  }
}
