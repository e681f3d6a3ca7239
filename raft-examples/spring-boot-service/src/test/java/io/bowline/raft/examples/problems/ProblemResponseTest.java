package io.bowline.raft.examples.problems;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.OutcomeException;
import io.bowline.raft.model.Refusal;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.server.ResponseStatusException;

/// The starter's own tests have no web server.
@Tag("slow")
class ProblemResponseTest {
  private static ConfigurableApplicationContext context;

  private static Outcome<String> outcome(String name) {
    if (name.equals("UNKNOWN")) {
      return new Outcome.Unknown<>("secret");
    }
    return new Outcome.NotCommitted<>(
        name.equals("NOT_SERVED")
            ? new Refusal.NotServed("secret")
            : new Refusal.Invalid("secret", Refusal.Invalid.Kind.valueOf(name)),
        null);
  }

  @RestController
  @EnableAutoConfiguration
  static class Calls {
    @GetMapping("/direct/{name}")
    String direct(@PathVariable String name) {
      return outcome(name).orElseThrow();
    }

    @GetMapping("/future/{name}")
    CompletableFuture<String> future(@PathVariable String name) {
      return CompletableFuture.completedFuture(outcome(name)).thenApply(Outcome::orElseThrow);
    }

    @GetMapping("/joined/{name}")
    String joined(@PathVariable String name) {
      return future(name).join();
    }

    @GetMapping("/wrapped")
    String wrapped() {
      try {
        return direct("REJECTED");
      } catch (OutcomeException e) {
        throw new ResponseStatusException(HttpStatus.GONE, null, e);
      }
    }
  }

  @RestController
  static class AdvisedCalls {
    @GetMapping("/advised")
    String call() {
      return outcome("REJECTED").orElseThrow();
    }
  }

  @RestControllerAdvice(assignableTypes = AdvisedCalls.class)
  static class OwnAdvice {
    @ExceptionHandler(RuntimeException.class)
    ResponseEntity<String> respond() {
      return ResponseEntity.badRequest().body("own");
    }
  }

  @BeforeAll
  static void start() {
    context =
        new SpringApplicationBuilder(Calls.class, AdvisedCalls.class, OwnAdvice.class)
            .properties("spring.config.name=none", "server.address=127.0.0.1", "server.port=0")
            .run();
  }

  @AfterAll
  static void stop() {
    context.close();
  }

  private static HttpResponse<String> get(String path) throws Exception {
    String port = context.getEnvironment().getRequiredProperty("local.server.port");
    var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path));
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "REJECTED, 409",
    "HANDLER_FAILED, 500",
    "REFUSED, 500",
    "NOT_SERVED, 503",
    "UNKNOWN, 504"
  })
  void failedCallGetsItsStatusAndOnlyARejectionItsText(String name, int status) throws Exception {
    for (String style : new String[] {"/direct/", "/future/", "/joined/"}) {
      HttpResponse<String> response = get(style + name);

      assertThat(response.statusCode()).as(style).isEqualTo(status);
      assertThat(response.headers().firstValue("Content-Type"))
          .hasValue("application/problem+json");
      assertThat(response.body().contains("secret")).as(response.body()).isEqualTo(status == 409);
    }
  }

  @Test
  void applicationsOwnHandlingWins() throws Exception {
    assertThat(get("/advised").body()).isEqualTo("own");
    assertThat(get("/wrapped").statusCode()).isEqualTo(410);
  }
}
