package io.bowline.raft.examples.mail;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.CallPerformer;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.CallTable;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.Table;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.context.annotation.Bean;
import org.springframework.core.io.support.SpringFactoriesLoader;

/// The starter's own tests have no RocksDB, and so no service with calls.
@Tag("slow")
class CallPerformerBeanTest {
  static final CallTable<String, String> MAILS = CallTable.of("mails", Codec.utf8(), Codec.utf8());
  static final Table<String, String> SENT = Table.of("sent", KeyCodec.utf8(), Codec.utf8());
  static final CommandType<String, Boolean> GREET =
      CommandType.of("greet", Codec.utf8(), Codec.bool());
  static final QueryType<String, String> RECEIPT =
      QueryType.of("receipt", Codec.utf8(), Codec.utf8());

  interface MailProvider {
    String send(String idempotencyKey, String address);
  }

  @EnableAutoConfiguration
  static class Service {
    @Bean
    static RocksService greetings() {
      return RocksService.of(SENT)
          .command(
              GREET,
              (address, tx) -> {
                MAILS.start(tx, "welcome/" + address, address);
                return true;
              })
          .calls(MAILS, (address, receipt, tx) -> tx.put(SENT, address, receipt))
          .lookup(RECEIPT, (view, address) -> view.get(SENT, address).orElse(""));
    }
  }

  static class Mail {
    @Bean
    static MailProvider provider() {
      return (key, _) -> "sent " + key;
    }

    @Bean
    static CallPerformer<String, String> mailer(MailProvider provider) {
      return MAILS.by((key, address) -> provider.send(key, address));
    }
  }

  private static SpringApplicationBuilder application(Class<?>... sources) {
    return new SpringApplicationBuilder(sources)
        .web(WebApplicationType.NONE)
        .properties("spring.config.name=none", "bowline.start=dev", "bowline.timeout=1m");
  }

  @Test
  void beanPerformsTheCalls() throws InterruptedException {
    try (var context = application(Service.class, Mail.class).run()) {
      RaftClient<?, ?> client = context.getBean(RaftClient.class);
      client.submitAndWait(GREET, "ada").orElseThrow();

      await()
          .atMost(Duration.ofMinutes(1))
          .until(
              () -> client.readAndWait(RECEIPT, "ada").orElseThrow(), "sent welcome/ada"::equals);
    }
  }

  @Test
  void failureAnalysisAsksForTheMissingBean() {
    Throwable failure = catchThrowable(() -> application(Service.class).run());

    assertThat(
            SpringFactoriesLoader.forDefaultResourceLocation()
                .load(FailureAnalyzer.class, (_, _, _) -> {})
                .stream()
                .flatMap(analyzer -> Stream.ofNullable(analyzer.analyze(failure)))
                .map(FailureAnalysis::getAction))
        .first(STRING)
        .contains("CallPerformer bean")
        .doesNotContain("bowline.directory");
  }

  @Test
  void startsWithoutTheBeanOnlyIfCallsAreOff() throws InterruptedException {
    assertThatThrownBy(() -> application(Service.class).run())
        .hasStackTraceContaining("call table 'mails' has no function");

    try (var context = application(Service.class).properties("bowline.perform-calls=false").run()) {
      RaftClient<?, ?> client = context.getBean(RaftClient.class);
      assertThat(client.submitAndWait(GREET, "ada").orElseThrow()).isTrue();
    }
  }
}
